// Moves points along a path of stages.
#pragma once

#include <span>

#include "spiraltorch/geometry/manifold.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::zspace {

/// Moves `from` towards the next stage by the fraction `share` of the remaining path, but not past
/// that stage. All rows move together. Repeated calls join the path, follow it, and reach the last
/// stage.
[[nodiscard]] Tensor approached(const Manifold& manifold, const Tensor& from,
                                std::span<const Tensor> stages, double share);

}  // namespace spiraltorch::zspace
