// Checks that a tensor's elements lie in a range, without copying them to the host.
#pragma once

#include <functional>

#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {

/// Calls `explain` if an element of x is NaN or outside [low, high]. The rules of
/// `check_if_non_finite` apply, so a training step does not wait for the check.
void check_if_outside(const Tensor& x, float low, float high, std::function<void()> explain);

}  // namespace spiraltorch::detail
