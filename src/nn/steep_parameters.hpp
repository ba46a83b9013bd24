// The parameters for which SGD needs shorter steps than for those of `Linear`.
#pragma once

#include <vector>

#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// Returns the parameters up to those of the last hyperbolic layer, in definition order. Their
/// gradients pass through such a layer, and grow exponentially with a point's distance from the
/// origin.
[[nodiscard]] std::vector<Parameter> steep_parameters(const Module& module);

/// Returns the offsets of the hyperplanes of `PoincareMLR`, `PoincareFC` and `LorentzMLR`. A
/// logit's slope in one is a multiple of the normal's length, where that in a bias is 1.
[[nodiscard]] std::vector<Parameter> hyperplane_offsets(const Module& module);

}  // namespace spiraltorch::nn
