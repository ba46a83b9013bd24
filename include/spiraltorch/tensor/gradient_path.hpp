// What a backward pass tells a tape about the layers that lie between its parameter and the loss.
#pragma once

namespace spiraltorch {

/// The way of a gradient through a model. The default step of a tape depends on it.
struct GradientPath {
  bool has_hyperbolic_layer = false;  ///< there is one before or after the parameter
  bool is_steep = false;              ///< the gradient itself came through a hyperbolic layer
  bool is_hidden = false;             ///< it came through a later layer with a weight matrix

  /// Makes this the path of the sum of both gradients.
  constexpr GradientPath& merge(const GradientPath& other) noexcept {
    has_hyperbolic_layer |= other.has_hyperbolic_layer;
    is_steep |= other.is_steep;
    is_hidden |= other.is_hidden;
    return *this;
  }
};

}  // namespace spiraltorch
