// Distances from each query to its own rows of a table.
#pragma once

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/geometry/manifold.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"

namespace spiraltorch::geometry {

/// Returns the (n,k) distances, optionally squared, from each of the (n,c) queries to its own k
/// rows of a table. `rows` is (n,k), on any device. Values and gradients are those of the
/// manifold's `dist`, also for close points.
///
/// On the CPU no row is copied, and the gradient is accumulated directly into the table's rows,
/// bit-identically for any number of threads. The rows are gathered instead on a GPU, and whenever
/// a point is not finite, lies beyond the ball's clipping radius or beyond radius 9.9/√κ of the
/// hyperboloid, or differs from its query by less than 10⁻⁸ of its norm.
///
/// Throws as `ops::sampled_products` does. It warns once if the table is a parameter of another
/// hyperbolic space.
///
/// @code
///   const auto rows = IndexTensor::from_values(1, 2, {2, 0});
///   const Tensor table = 0.1 * Tensor::randn(9, 4);
///   Tensor d = geometry::sampled_dist(Tensor(1, 4), table, rows, PoincareBall());
/// @endcode
[[nodiscard]] SPIRALTORCH_API Tensor sampled_dist(const Tensor& queries, const Tensor& table,
                                                  const IndexTensor& rows, const Manifold& manifold,
                                                  bool squared = false);

}  // namespace spiraltorch::geometry
