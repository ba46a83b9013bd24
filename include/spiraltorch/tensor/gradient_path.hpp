// Information about a parameter's model, which the backward pass gives to the parameter's tape.
#pragma once

namespace spiraltorch {

/// Describes the layers on a gradient's path through a model. They determine whether a tape
/// (Riemannian SGD buffer) takes the bounded default step.
struct GradientPath {
  /// Whether a hyperbolic layer comes before or after the parameter.
  bool has_hyperbolic_layer = false;
  bool is_steep = false;   ///< deprecated: the library neither sets nor reads it
  bool is_hidden = false;  ///< deprecated: the library neither sets nor reads it

  /// Merges the path of another gradient into this one, for the sum of the two gradients.
  constexpr GradientPath& merge(const GradientPath& other) noexcept {
    has_hyperbolic_layer |= other.has_hyperbolic_layer;
    is_steep |= other.is_steep;
    is_hidden |= other.is_hidden;
    return *this;
  }
};

}  // namespace spiraltorch
