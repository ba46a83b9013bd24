#pragma once

#include <algorithm>

#include "spiraltorch/runtime/kernel.hpp"

/// Handles operands without elements before dispatch, so that no arithmetic kernel sees one and the
/// result is the same on every device.
namespace spiraltorch {

[[nodiscard]] inline bool has_empty_operand(OpId op, const KernelArgs& args) {
  // These kernels treat an empty operand as absent, or check it themselves.
  if (op >= OpId::embed_train && op != OpId::rank_grad) return false;
  const auto is_empty = [](const KernelOperand& x) { return x.rows == 0 || x.cols == 0; };
  return std::any_of(args.in.begin(), args.in.end(), is_empty) ||
         std::any_of(args.out.begin(), args.out.end(), is_empty);
}

/// Writes the result for empty operands: sums, norms, products and gradients are 0. Throws
/// `invalid_shape` if it is undefined, as the maximum of no elements is.
void settle_empty(OpId op, const KernelArgs& args);

}  // namespace spiraltorch
