// What a backward pass tells a tape about the model of its parameter.
#pragma once

namespace spiraltorch {

/// The way of a gradient through a model, which decides whether a tape takes the default step.
struct GradientPath {
  bool has_hyperbolic_layer = false;  ///< there is one before or after the parameter
  bool is_steep = false;              ///< deprecated: the library neither sets nor reads it
  bool is_hidden = false;             ///< deprecated in the same way

  /// Makes this the path of the sum of both gradients.
  constexpr GradientPath& merge(const GradientPath& other) noexcept {
    has_hyperbolic_layer |= other.has_hyperbolic_layer;
    is_steep |= other.is_steep;
    is_hidden |= other.is_hidden;
    return *this;
  }
};

}  // namespace spiraltorch
