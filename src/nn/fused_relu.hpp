// The layers that can apply a following ReLU in their own kernel.
#pragma once

#include "base/type.hpp"
#include "spiraltorch/nn/batch_norm.hpp"
#include "spiraltorch/nn/linear.hpp"

namespace spiraltorch::nn {

/// Returns relu(layer(x)) from one operation, or an undefined tensor if the layer has none.
[[nodiscard]] inline Tensor with_fused_relu(const Module& layer, const Tensor& x) {
  if (const auto* linear = exact_type<Linear>(layer)) return linear->forward(x, true);
  if (const auto* convolution = exact_type<Conv2d>(layer)) return convolution->forward(x, true);
  if (const auto* norm = exact_type<BatchNorm>(layer)) return norm->forward(x, true);
  return {};
}

}  // namespace spiraltorch::nn
