// The spaces of hyperbolic layers, and warnings about layers whose curvatures disagree.
#pragma once

#include <cstddef>

#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// Whether `module` contains a hyperbolic layer none of whose parameters is trained.
[[nodiscard]] bool has_frozen_hyperbolic_layer(const Module& module);

/// Warns of each layer in `module` whose fixed curvature is not the session's.
void warn_of_other_curvatures(const Module& module, double of_session);

/// Warns if `second` takes points of another space than `first` returns. `position` is that of
/// `second` in its `Sequential`.
void warn_of_other_space(const Module& first, const Module& second, std::size_t position);

}  // namespace spiraltorch::nn
