#include "nn/hyperplanes.hpp"

namespace spiraltorch::nn {
namespace {

// Up to this offset, cosh(offset) times any time coordinate fits float32. A larger offset only adds
// its excess to the distance from every point that float32 resolves.
constexpr double kFarthestPlane = 30.0;

// Gives a zero normal a nonzero length, which cancels in the gradient.
constexpr double kLeastSquaredNorm = 1e-24;

}  // namespace

Tensor hyperplane_distances(const Tensor& points, const Tensor& normals, const Tensor& offsets) {
  const Tensor lengths = normals.pow(2).sum(Axis::rows).clamp(kLeastSquaredNorm, {}).sqrt();
  const Tensor near = offsets.clamp(-kFarthestPlane, kFarthestPlane);

  // The unit normal of a plane in Minkowski space is (sinh a, cosh a·ẑ). The factors are applied
  // after the matrix product, which usually has fewer elements than the normals.
  const Tensor along = points.slice({}, {.start = 1}).matmul(normals) * (near.cosh() / lengths);
  const Tensor sines = along - points.slice({}, {.stop = 1}).matmul(near.sinh());
  return (sines.asinh() + (near - offsets)) * lengths;
}

}  // namespace spiraltorch::nn
