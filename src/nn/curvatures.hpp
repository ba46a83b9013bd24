// Warnings about layers whose fixed curvatures disagree.
#pragma once

#include <cstddef>

#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// Warns of each layer in `module` whose fixed curvature is not the session's.
void warn_of_other_curvatures(const Module& module, double of_session);

/// Warns if `second` takes points of another space than `first` returns. `position` is that of
/// `second` in its `Sequential`.
void warn_of_other_space(const Module& first, const Module& second, std::size_t position);

}  // namespace spiraltorch::nn
