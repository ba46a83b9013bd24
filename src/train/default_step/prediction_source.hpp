// Follows a prediction back to a layer, through operations that only reshape, select or clamp.
#pragma once

#include "spiraltorch/nn/parameter.hpp"

namespace spiraltorch::train {

/// Returns a layer's result in a form that the following functions can find.
[[nodiscard]] Tensor traceable(const Tensor& result, const nn::Parameter& weight);

/// Returns whether the prediction consists of elements of that layer's result.
[[nodiscard]] bool comes_from(const Tensor& prediction, const nn::Parameter& weight);

/// Returns whether such a prediction's elements come from the layer's outputs in turn, as after a
/// reshape. It waits for a GPU.
[[nodiscard]] bool has_outputs_in_turn(const Tensor& prediction, const nn::Parameter& weight);

}  // namespace spiraltorch::train
