#include "nn/hyperplanes.hpp"

namespace spiraltorch::nn {
namespace {

// Offsets are clamped to this size, so that cosh(offset) times any time coordinate fits float32.
// The excess is added to the distance afterwards, which is accurate for every point that float32
// resolves.
constexpr double kFarthestPlane = 30.0;

// The lower bound on a normal's squared norm, which avoids dividing by 0. The resulting length
// cancels in the gradient.
constexpr double kLeastSquaredNorm = 1e-24;

}  // namespace

Tensor hyperplane_distances(const Tensor& points, const Tensor& normals, const Tensor& offsets) {
  return hyperplane_distances(points.slice({}, {.start = 1}).matmul(normals),
                              points.slice({}, {.stop = 1}), normals, offsets);
}

Tensor hyperplane_distances(const Tensor& products, const Tensor& times, const Tensor& normals,
                            const Tensor& offsets) {
  const Tensor lengths = normals.pow(2).sum(Axis::rows).clamp(kLeastSquaredNorm, {}).sqrt();
  const Tensor near = offsets.clamp(-kFarthestPlane, kFarthestPlane);

  // A plane with offset a and normal z has the Minkowski unit normal (sinh a, cosh a·z/‖z‖). It is
  // cheaper to scale the matrix product, which usually has fewer elements than the normals.
  const Tensor along = products * (near.cosh() / lengths);
  const Tensor sines = along - times.matmul(near.sinh());
  return (sines.asinh() + (near - offsets)) * lengths;
}

}  // namespace spiraltorch::nn
