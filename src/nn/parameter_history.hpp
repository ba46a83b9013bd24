// A parameter's training history: how many steps it took, and whether the last one used its current
// gradient.
#pragma once

#include <cstdint>
#include <span>

#include "spiraltorch/nn/detail.hpp"
#include "spiraltorch/nn/parameter.hpp"

namespace spiraltorch::nn {

/// Records that an optimiser took `count` steps with the current gradients, or rejected them if
/// `count` is 0.
void record_steps(std::span<const Parameter* const> parameters, std::int64_t count);
/// Returns whether the gradient has not changed since an optimiser used or refused it.
[[nodiscard]] bool is_gradient_used(const Parameter& parameter);
/// Records that the values were loaded, so that the default step treats them as trained.
void record_loading(const Parameter& parameter);

}  // namespace spiraltorch::nn
