// A GPU's kernels for the elementwise work that follows a matrix product.
#pragma once

#include <optional>

#include "runtime/calls/random.hpp"
#include "runtime/offer.hpp"
#include "spiraltorch/runtime/kernel.hpp"

namespace spiraltorch {

/// The steps of residual + dropout(activation(x + bias)) that have no operand.
struct EpilogueCall {
  std::optional<OpId> activation{};  ///< `relu`, `gelu`, `gelu_tanh` or `silu`
  std::optional<DropoutCall> dropout{};
};

/// An optional feature (see `offer_of`). Operands are contiguous, and absent ones are null. The
/// bias is a row, and all others have x's shape.
struct EpilogueKernels {
  struct Operands {
    const KernelOperand* x = nullptr;  ///< `backward` needs it only with an activation
    const KernelOperand* bias = nullptr;
    const KernelOperand* other = nullptr;  ///< the residual, or the result's gradient
    const KernelOperand* out = nullptr;    ///< the result, or x's gradient
    const KernelOperand* sums = nullptr;   ///< receives the column sums of `out`
  };

  /// Whether the kernels support this x.
  bool (*takes)(const KernelOperand& x) = nullptr;
  void (*forward)(const Operands& operands, const EpilogueCall& call) = nullptr;
  void (*backward)(const Operands& operands, const EpilogueCall& call) = nullptr;
};

}  // namespace spiraltorch
