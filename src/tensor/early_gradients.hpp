// A backward pass that hands over each gradient as soon as it is complete, so that communication
// can overlap computation.
#pragma once

#include <functional>

#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {

/// A receiver for the gradients of some leaves, which then do not accumulate them.
struct GradientTaker {
  std::function<bool(const Tensor& leaf)> wants;
  std::function<void(const Tensor& leaf, const Tensor& gradient)> take;
};

/// Works like `result.backward(gradient)`, but passes each requested gradient to `taker`, in dense
/// form, as soon as it is complete.
void backward_by_leaf(const Tensor& result, const Tensor& gradient, const GradientTaker& taker);

}  // namespace spiraltorch::detail
