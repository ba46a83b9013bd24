// A backward pass that hands over each gradient as soon as it is complete, so that communication
// can overlap computation.
#pragma once

#include <functional>

#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {

/// Returns true if it takes a leaf's gradient, which is then not accumulated in the leaf.
using TakeGradient = std::function<bool(const Tensor& leaf, const Tensor& gradient)>;

/// `result.backward(gradient)`, which offers each leaf's dense gradient as soon as it is complete.
void backward_by_leaf(const Tensor& result, const Tensor& gradient, const TakeGradient& take);

}  // namespace spiraltorch::detail
