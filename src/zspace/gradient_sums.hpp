// The sizes of a gradient that clipping and the default step need.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "spiraltorch/geometry/manifold.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "tensor/readout.hpp"

namespace spiraltorch::detail {

/// Sums over the rows that have a gradient, so that dense and sparse gradients agree.
struct RowSums {
  double squared_length = 0.0;  ///< of the Riemannian gradient
  double squared_size = 0.0;    ///< of Euclidean weights; 0 for points of a hyperbolic space
  double entries = 0.0;
};

/// Returns the Riemannian length of each row's gradient, as a column.
[[nodiscard]] Tensor gradient_lengths(const Manifold& manifold, const Tensor& points,
                                      const Tensor& gradient);

/// A request for the sums of one gradient on a GPU.
class RequestedSums {
 public:
  /// `gradient` has only the given `rows` of `points`, if there are any. Without `with_sizes`, only
  /// the result's length is valid.
  RequestedSums(Readout& readout, const Manifold& manifold, const Tensor& points,
                const Tensor& gradient, const IndexTensor* rows, bool with_sizes);
  /// Returns nothing if the gradient or the points are huge or not finite.
  [[nodiscard]] std::optional<RowSums> result(const Readout& readout) const;

 private:
  std::size_t number_ = 0;
  std::int64_t cols_;
};

}  // namespace spiraltorch::detail
