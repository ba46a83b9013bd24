// The spaces of hyperbolic layers, and warnings about layers whose curvatures disagree.
#pragma once

#include <cstddef>
#include <string_view>

#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// The space of a layer's points, and the argument of its constructor that chose it.
struct LayerSpace {
  double curvature;  ///< 0 if it is trained: then only the kind of space is fixed
  bool is_lorentz = false;
  std::string_view argument = "curvature";
};

/// Warns, once for each layer or loss, if `points` are marked as those of another space.
void check_space(const Module& layer, const Tensor& points, const LayerSpace& own);
void check_space(const Loss& loss, const Tensor& points, const LayerSpace& own);

/// The layer that gets a chain's input, or that makes its output. It serves the checks that come
/// before any call.
[[nodiscard]] const Module& layer_at_end(const Module& module, bool is_output);

/// Whether `module` contains a hyperbolic layer none of whose parameters is trained.
[[nodiscard]] bool has_frozen_hyperbolic_layer(const Module& module);

/// Warns of each layer in `module` whose fixed curvature is not the session's.
void warn_of_other_curvatures(const Module& module, double of_session);

/// Warns if `second` takes points of another space than `first` returns. `position` is that of
/// `second` in its `Sequential`.
void warn_of_other_space(const Module& first, const Module& second, std::size_t position);

}  // namespace spiraltorch::nn
