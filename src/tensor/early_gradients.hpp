// A backward pass that hands over each gradient as soon as it is complete, so that communication
// can overlap computation.
#pragma once

#include <functional>

#include "spiraltorch/tensor/gradient_path.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {

/// Who takes the gradients of some leaves, which are then not accumulated in these.
struct GradientTaker {
  std::function<bool(const Tensor& leaf)> wants;
  std::function<void(const Tensor& leaf, const Tensor& gradient, GradientPath path)> take;
};

/// `result.backward(gradient)`, which hands over each wanted gradient, as a dense one, as soon as
/// it is complete.
void backward_by_leaf(const Tensor& result, const Tensor& gradient, const GradientTaker& taker);

}  // namespace spiraltorch::detail
