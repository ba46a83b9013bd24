// A GPU's passes over a batch and over a linear layer's weights, for the default step. They have
// the formulas of the CPU's in src/train/default_step.
#pragma once

#include <array>
#include <cstdint>

#include "runtime/offer.hpp"
#include "spiraltorch/runtime/kernel.hpp"

namespace spiraltorch {

/// Each pass with its operands and numbers. Moments have four rows, and frames three. An operand in
/// brackets may be absent.
enum class ColumnPass : std::uint8_t {
  moments,  ///< x, [row weights], the moments; 1/mass
  merge,    ///< the added moments, [the known ones], the moments of both; the added share
  frame,    ///< moments, [earlier moments], the frame; whether centred, whether of inputs
  /// W, [b], [inputs' frame], [targets' frame], and the four operands below:
  measure,  ///< G, [g], [slopes], one row of `kSumsOfLayer` for each `kColumnsOfBlock` columns
  step,     ///< G, [g], [slopes]; the rates of W and b, which change in place
  rebase,   ///< [the new inputs' frame], [the new targets' frame], [the new b], the new W
};

inline constexpr std::int64_t kColumnsOfBlock = 16;
/// The squares of G′, W′, g′ and b′.
inline constexpr std::int64_t kSumsOfLayer = 4;

/// A feature of every GPU (see `offer_of`). Operands are contiguous, and absent ones have no
/// buffer.
struct ColumnKernels {
  using Operands = std::array<KernelOperand, 8>;

  /// Whether the passes support this first operand.
  bool (*takes)(const KernelOperand& x) = nullptr;
  void (*run)(ColumnPass pass, const Operands& operands, std::array<double, 2> numbers) = nullptr;
};

}  // namespace spiraltorch
