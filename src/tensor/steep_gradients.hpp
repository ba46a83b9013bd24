// Which gradients have gone through a hyperbolic layer. They grow exponentially with a point's
// distance from the origin, so the default step of tapes bounds them.
#pragma once

#include <cstdint>

#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {

/// Marks a layer's recorded result. The gradients of all that it was computed from are steep, and
/// a backward pass says so to their tapes.
[[nodiscard]] Tensor marked_steep(Tensor result);
/// The number of such results that this thread's backward passes have gone through.
[[nodiscard]] std::uint64_t steep_results() noexcept;

}  // namespace spiraltorch::detail
