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
/// Returns whether a tensor is a parameter that has taken no step, or a state's copy of one.
[[nodiscard]] bool has_initial_values(const Tensor& tensor);
/// Records that values were loaded. The default step treats them as trained, unless they are
/// initial ones.
void record_loading(const Parameter& parameter, bool is_initial);

}  // namespace spiraltorch::nn
