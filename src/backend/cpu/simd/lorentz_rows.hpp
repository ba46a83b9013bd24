#pragma once

#include <array>
#include <cstdint>

#include "spiraltorch/runtime/lorentz_op.hpp"

// Row-wise operations of the hyperboloid and their gradients, a vector of rows at a time in double.
// A result is a combination of the operands whose coefficients depend on their inner products.
// Far from the origin these lose digits, so such rows are left to the scalar kernels.
namespace spiraltorch::cpu {

/// Operands in the order of the operation's roles, in rows of `cols` numbers with time first. The
/// rows of an operand are `stride` apart, 0 for one that is repeated.
struct LorentzJob {
  LorentzOp op = LorentzOp::project;
  double kappa = 1.0;
  std::int64_t cols = 0;
  std::array<const float*, 3> in{};
  std::array<std::int64_t, 3> stride{};
  float* value = nullptr;      ///< the result, or null
  const float* g = nullptr;    ///< else the gradient by the result
  std::int64_t g_stride = 0;   ///< of its rows
  std::array<float*, 3> by{};  ///< gradients by the operands; null where they are not wanted
};

struct LorentzTable {
  /// Computes rows [begin, end), and clears `left[i - begin]` for each row i that is accurate.
  void (*run)(const LorentzJob& job, std::int64_t begin, std::int64_t end, std::uint8_t* left);
};

[[nodiscard]] const LorentzTable& lorentz_table();

}  // namespace spiraltorch::cpu
