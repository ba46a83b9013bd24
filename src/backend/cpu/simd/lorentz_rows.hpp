#pragma once

#include <array>
#include <cstdint>

#include "runtime/lorentz_op.hpp"
#include "spiraltorch/base/limits.hpp"

// Row-wise operations of the hyperboloid and their gradients, in double. A result is a linear
// combination of the operands, so a block of rows takes three steps: inner products, coefficients
// (lorentz_maps-inl.hpp), combination.
namespace spiraltorch::cpu {

/// Describes `ball_to_lorentz`, which maps a row without a time coordinate to the hyperboloid.
inline constexpr LorentzInfo kFromPoincare{LorentzOp::project, "to_lorentz", "a",
                                           LorentzResult::point, false};

/// The operands, in the order of the operation's roles, as rows of `cols` numbers with time first.
/// An operand's rows are `stride` apart; a stride of 0 broadcasts one row.
struct LorentzJob {
  LorentzInfo info;
  double kappa = 1.0;
  double rim = kBallMax;  ///< clipping radius of operands in the ball
  std::int64_t cols = 0;
  std::array<const float*, 3> in{};
  std::array<std::int64_t, 3> stride{};
  const float* g = nullptr;     ///< the output gradient, or null to compute the result
  std::int64_t g_stride = 0;    ///< row stride of g
  std::array<float*, 3> out{};  ///< the result, or the requested operands' gradients
};

/// All pairs of rows of x and y. The distance of pair (i, j), or its gradient, is element i·x_step
/// + j·y_step of its matrix.
struct LorentzPairs {
  double kappa;
  const float* x;
  const float* y;
  std::int64_t x_rows, cols;
  std::int64_t x_step, y_step;
  const float* g;  ///< null to compute the distances
  float* out;      ///< the distances, or the gradient with respect to y
};

struct LorentzTable {
  /// Computes rows [begin, end).
  void (*run)(const LorentzJob& job, std::int64_t begin, std::int64_t end);
  /// Computes the pairs with rows [begin, end) of y.
  void (*pairs)(const LorentzPairs& job, std::int64_t begin, std::int64_t end);
};

[[nodiscard]] const LorentzTable& lorentz_table();

}  // namespace spiraltorch::cpu
