// What the trainer's default step needs to know about the hyperbolic layers of a model.
#pragma once

#include <cstdint>
#include <vector>

#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// The number of this thread's forward passes through hyperbolic layers, each of which adds to it.
/// Their gradients grow exponentially with a point's distance from the origin.
[[nodiscard]] std::uint64_t& hyperbolic_passes() noexcept;

/// Returns the offsets of the hyperplanes of `PoincareMLR`, `PoincareFC` and `LorentzMLR`, each
/// once. A logit's slope in one is a multiple of the normal's length, where that in a bias is 1.
[[nodiscard]] std::vector<Parameter> hyperplane_offsets(const Module& module);

}  // namespace spiraltorch::nn
