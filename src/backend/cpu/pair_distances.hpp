#pragma once

#include <optional>
#include <span>

#include "spiraltorch/runtime/kernel.hpp"

// The distances of all pairs of two sets of points, and their gradient, by matrix products.
//
// Points of either model are mapped into the unit ball, where sinh²(d/2) is ‖p − q‖²/((1 − ‖p‖²)(1
// − ‖q‖²)). Only the numerator depends on both points. It is invariant under translation, so the
// points are centred on their mean and a float32 matrix product computes it. Pairs that suffer
// cancellation are recomputed: clusters by a product centred on their own mean, and the rest from
// their coordinates, in double.
namespace spiraltorch::cpu {

/// The rows of x and y as points of curvature −κ.
struct PointSets {
  KernelOperand x;
  KernelOperand y;
  double kappa = 1.0;
  /// The boundary of the ball. Empty for the hyperboloid, whose rows begin with the time
  /// coordinate.
  std::optional<double> rim;
};

/// Writes the distance matrix, of shape (rows of x, rows of y). Returns false and writes nothing if
/// the sets are too small to gain from a product, or if a point is not finite or is at the
/// hyperboloid's maximum radius.
[[nodiscard]] bool distances_by_product(const PointSets& sets, float* out);

/// Writes the gradient with respect to x. `matrices` holds the gradient with respect to the
/// distances and optionally the distances, which save a product; both may be strided. Returns false
/// in the same cases as `distances_by_product`.
[[nodiscard]] bool distance_gradient_by_product(const PointSets& sets,
                                                std::span<const KernelOperand> matrices,
                                                float* out);

}  // namespace spiraltorch::cpu
