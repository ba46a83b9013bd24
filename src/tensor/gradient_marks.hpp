// Marks in the graph, from which a backward pass finds each gradient's `GradientPath`. Gradients of
// hyperbolic layers grow exponentially with a point's distance from the origin, so the default step
// of tapes bounds them.
#pragma once

#include <cstdint>

#include "spiraltorch/tensor/gradient_path.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {

/// Adds `path` to the gradients of all that a recorded result was computed from.
[[nodiscard]] Tensor marked(Tensor result, GradientPath path);
/// The same for the result of a hyperbolic layer.
[[nodiscard]] Tensor marked_steep(Tensor result);
/// The number of steep results that this thread's backward passes have gone through.
[[nodiscard]] std::uint64_t steep_results() noexcept;

}  // namespace spiraltorch::detail
