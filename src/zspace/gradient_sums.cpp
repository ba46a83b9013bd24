#include "zspace/gradient_sums.hpp"

#include <variant>

#include "tensor/listed_rows.hpp"

namespace spiraltorch::detail {

Tensor gradient_lengths(const Manifold& manifold, const Tensor& points, const Tensor& gradient) {
  if (const auto* ball = std::get_if<PoincareBall>(&manifold)) {
    return gradient.norm(Axis::cols) / ball->conformal_factor(points);
  }
  if (const auto* hyperboloid = std::get_if<Lorentz>(&manifold)) {
    // Measure at the origin, by the Euclidean norm. Elsewhere the Minkowski product loses digits.
    const Tensor origin(1, points.cols(), {.requires_grad = false, .device = points.device()});
    const Tensor tangents = hyperboloid->egrad2rgrad(points, gradient);
    return hyperboloid->parallel_transport(points, origin, tangents).norm(Axis::cols);
  }
  return gradient.norm(Axis::cols);
}

RequestedSums::RequestedSums(Readout& readout, const Manifold& manifold, const Tensor& points,
                             const Tensor& gradient, const IndexTensor* rows, bool with_sizes)
    : cols_(points.cols()) {
  const bool is_flat = std::holds_alternative<Euclidean>(manifold);
  if (is_flat && !with_sizes) {
    number_ = readout.add_sums(gradient);
    return;
  }
  const Tensor own = rows != nullptr ? listed_rows(points, *rows) : points.detach();
  number_ = is_flat ? readout.add_sums(gradient, own)
                    : readout.add_sums(gradient_lengths(manifold, own, gradient));
}

std::optional<RowSums> RequestedSums::result(const Readout& readout) const {
  const TensorSums& sums = readout.sums(number_);
  if (!sums.is_ordinary) return {};
  return RowSums{sums.squares, sums.weight_squares, static_cast<double>(sums.rows * cols_)};
}

}  // namespace spiraltorch::detail
