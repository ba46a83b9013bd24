// Euclidean distances.
#include <algorithm>
#include <cmath>
#include <optional>
#include <vector>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/geometry/manifold.hpp"
#include "spiraltorch/tensor/autograd.hpp"

namespace spiraltorch {
namespace {

void check_flat_points(std::string_view op, const Tensor& x, const Tensor& y) {
  check_same_device(op, {&x, &y});
  check_same_shape(op, "y", y.shape(), {y.rows(), x.cols()});
}

double largest_coordinate(const Tensor& x) {
  const double largest = x.size() == 0 ? 0.0 : x.detach().abs().max().item();
  if (!std::isfinite(largest)) {
    fail(Errc::non_finite, "dist_matrix",
         text("points: got ", largest, ", expected finite numbers"));
  }
  return largest;
}

// Returns x·factor. The backward pass multiplies by `gradient_factor` instead.
Tensor rescaled(const Tensor& x, double factor, double gradient_factor) {
  return record(x.detach() * factor, "dist_matrix", {x}, {},
                [gradient_factor](const BackwardContext& c) {
                  return std::vector<std::optional<Tensor>>{c.gradient.detach() * gradient_factor};
                });
}

}  // namespace

Tensor Euclidean::dist(const Tensor& x, const Tensor& y, bool squared) {
  check_flat_points("dist", x, y);
  const Tensor difference = x - y;
  return squared ? (difference * difference).sum(Axis::cols) : difference.norm(Axis::cols);
}

// Scales the points to within 2⁻¹³ of the origin, where the ball's distance is twice the Euclidean
// one to float32 precision. The ball's kernels avoid the cancellation of ‖x‖² + ‖y‖² − 2⟨x, y⟩ for
// close points, on every device.
Tensor Euclidean::dist_matrix(const Tensor& x, const std::optional<Tensor>& y) {
  check_flat_points("dist_matrix", x, y.value_or(x));
  const double largest = std::max(largest_coordinate(x), y ? largest_coordinate(*y) : 0.0);
  int exponent = 0;
  (void)std::frexp(largest * std::sqrt(static_cast<double>(x.cols())), &exponent);
  const double scale = std::ldexp(1.0, std::clamp(-13 - exponent, -126, 100));

  // The backward pass omits the scale: it cancels there, but could overflow before it does.
  const std::optional<Tensor> others = y ? std::optional(rescaled(*y, scale, 1)) : std::nullopt;
  return rescaled(PoincareBall().dist_matrix(rescaled(x, scale, 1), others), 0.5 / scale, 0.5);
}

}  // namespace spiraltorch
