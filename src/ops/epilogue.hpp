// The elementwise work that follows a matrix product, as one operation of a GPU.
#pragma once

#include "runtime/epilogue_kernels.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::ops {

/// Whether `epilogue` can take x with this bias and residual, each of which may be null.
[[nodiscard]] bool has_epilogue(const Tensor& x, const Tensor* bias, const Tensor* residual);

/// Returns residual + dropout(activation(x + bias)). The backward pass draws the same random
/// numbers again, and stores x only for an activation.
[[nodiscard]] Tensor epilogue(const Tensor& x, const Tensor* bias, const Tensor* residual,
                              const EpilogueCall& call);

}  // namespace spiraltorch::ops
