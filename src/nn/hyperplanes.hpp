// Distances from hyperplanes by one matrix product, for `LorentzMLR` and `PoincareFC`.
#pragma once

#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::nn {

/// Returns ‖z‖ times the signed distances of points of the hyperboloid of curvature −1 from
/// hyperplanes. Each has a column z of `normals`, and its distance from the origin in `offsets`.
/// The product is in float32.
[[nodiscard]] Tensor hyperplane_distances(const Tensor& points, const Tensor& normals,
                                          const Tensor& offsets);

}  // namespace spiraltorch::nn
