// Fréchet means of groups of points in the Poincaré ball.
#pragma once

#include <cstdint>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"

namespace spiraltorch::geometry {

/// Settings of `group_means`.
struct GroupMeansOptions {
  Weights weights{};  ///< a weight for each row; each group needs a positive one
  double tol = 1e-9;  ///< `tol` and `max_iter` are as in `frechet_mean`
  std::int64_t max_iter = 1000;
};

/// Returns a (g,c) tensor whose row k is the Fréchet mean of the rows of x, (r,c), whose group is
/// k. `groups`, (1,r) or (r,1), must contain every number from 0 to g − 1. All groups are computed
/// at once, on the host, by the method of `PoincareBall::frechet_mean`. It is differentiable with
/// respect to x and to a tensor of weights.
///
/// Throws `InvalidArgument` (`length_mismatch`) if the lengths differ, `OutOfRange` if a group
/// number is negative, `InvalidArgument` if a group has no row, and otherwise as `frechet_mean`
/// does.
///
/// @code
///   const auto groups = IndexTensor::from_values(1, 3, {0, 1, 0});
///   Tensor means = geometry::group_means(Tensor(3, 2, {0.1F, 0, 0.5F, 0.2F, 0, 0.3F}), groups,
///                                        PoincareBall(-1.0));
/// @endcode
[[nodiscard]] SPIRALTORCH_API Tensor group_means(const Tensor& x, const IndexTensor& groups,
                                                 const PoincareBall& ball,
                                                 const GroupMeansOptions& options = {});

}  // namespace spiraltorch::geometry
