#pragma once

#include <optional>
#include <span>

#include "spiraltorch/runtime/kernel.hpp"

// The distances of all pairs of two sets of points, and their gradient, by matrix products.
//
// Points of either model are mapped into the unit ball, where sinh²(d/2) is
// ‖p − q‖²/((1 − ‖p‖²)(1 − ‖q‖²)). Only the numerator joins two points. It does not change when all
// points move by the same vector, so their mean is subtracted and a float32 product gives it. Pairs
// for which that cancels are computed again: those of a cluster by a product around its own mean,
// and the rest from their coordinates, in double.
namespace spiraltorch::cpu {

/// The rows of x and y as points of curvature −κ.
struct PointSets {
  KernelOperand x;
  KernelOperand y;
  double kappa = 1.0;
  std::optional<double> rim;  ///< of the ball; none for the hyperboloid, whose rows begin with time
};

/// Writes the distances (rows of x, rows of y). Returns false and writes nothing if the sets are
/// too small to gain from a product, or have a point that is not finite or at the hyperboloid's
/// end.
[[nodiscard]] bool distances_by_product(const PointSets& sets, float* out);

/// Writes the gradient by x. `matrices` are the gradient by the distances and optionally the
/// distances themselves, which save a product; both may have strides. Returns false in the same
/// cases.
[[nodiscard]] bool distance_gradient_by_product(const PointSets& sets,
                                                std::span<const KernelOperand> matrices,
                                                float* out);

}  // namespace spiraltorch::cpu
