// Distances from hyperplanes by one matrix product, for the heads and `PoincareFC`.
#pragma once

#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::nn {

/// Returns the signed distances from hyperplanes of points on the hyperboloid of curvature −1, each
/// times the norm of the hyperplane's normal. A hyperplane has a column in `normals`, and its
/// distance from the origin in `offsets`. The matrix product is in float32.
[[nodiscard]] Tensor hyperplane_distances(const Tensor& points, const Tensor& normals,
                                          const Tensor& offsets);
/// The same from the products of the points' spatial coordinates with the normals, and the column
/// of their time coordinates.
[[nodiscard]] Tensor hyperplane_distances(const Tensor& products, const Tensor& times,
                                          const Tensor& normals, const Tensor& offsets);

}  // namespace spiraltorch::nn
