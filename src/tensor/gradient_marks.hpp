// Marks in the autograd graph, from which a backward pass finds the parameters of hyperbolic
// models. Gradients of hyperbolic layers grow exponentially with a point's distance from the
// origin, so the default step of tapes bounds them.
#pragma once

#include <cstdint>

#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {

/// Marks a recorded result as that of a hyperbolic layer.
[[nodiscard]] Tensor marked_hyperbolic(Tensor result);
/// Returns the number of marked results that this thread's backward passes have visited.
[[nodiscard]] std::uint64_t hyperbolic_results() noexcept;

}  // namespace spiraltorch::detail
