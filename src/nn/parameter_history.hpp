// What a parameter remembers of its training: how many steps it took, and whether the last one used
// its present gradient.
#pragma once

#include <cstdint>
#include <span>

#include "spiraltorch/nn/detail.hpp"
#include "spiraltorch/nn/parameter.hpp"

namespace spiraltorch::nn {

/// Notes that an optimiser took this many steps with the present gradients, or with 0, that it
/// refused them.
void record_steps(std::span<const Parameter* const> parameters, std::int64_t count);
/// Returns whether the gradient has not changed since an optimiser used or refused it.
[[nodiscard]] bool is_gradient_used(const Parameter& parameter);
/// Notes that the values are loaded ones, which the default step treats as trained.
void record_loading(const Parameter& parameter);

}  // namespace spiraltorch::nn
