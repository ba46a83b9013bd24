// Euclidean distances.
#include <algorithm>
#include <cmath>
#include <limits>
#include <optional>
#include <vector>

#include "ops/cached_uploads.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/geometry/manifold.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "tensor/deferred_checks.hpp"
#include "tensor/device_mask.hpp"
#include "tensor/operand_devices.hpp"

namespace spiraltorch {
namespace {

void check_flat_points(std::string_view op, const Tensor& x, const Tensor& y) {
  detail::check_devices(op, {&x, &y});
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

// The points are scaled by a power of two between these, until they lie within 2⁻¹³ of the origin.
constexpr int kLeastScalePower = -126;
constexpr int kMostScalePower = 100;
constexpr int kScaledNormPower = -13;

double scale_on_host(const Tensor& x, const std::optional<Tensor>& y) {
  const double largest = std::max(largest_coordinate(x), y ? largest_coordinate(*y) : 0.0);
  int exponent = 0;
  (void)std::frexp(largest * std::sqrt(static_cast<double>(x.cols())), &exponent);
  return std::ldexp(1.0,
                    std::clamp(kScaledNormPower - exponent, kLeastScalePower, kMostScalePower));
}

// A GPU selects the largest power whose limit the coordinates stay below, so it needs no wait.
Tensor scale_on_gpu(const Tensor& x, const std::optional<Tensor>& y) {
  const Tensor points = x.detach();
  const Tensor others = y.value_or(x).detach();
  Tensor largest = points.abs().max();
  if (y) largest = ops::maximum(largest, others.abs().max());
  detail::check_if_non_finite(largest, [points, others] {
    (void)largest_coordinate(points);
    (void)largest_coordinate(others);
  });

  std::vector<double> scales;
  std::vector<double> limits;
  const double root = std::sqrt(static_cast<double>(x.cols()));
  for (int power = kLeastScalePower; power <= kMostScalePower; ++power) {
    scales.push_back(std::ldexp(1.0, power));
    limits.push_back(std::ldexp(1.0, kScaledNormPower - power) / root);
  }
  limits.front() = std::numeric_limits<double>::infinity();
  const Shape shape{1, std::ssize(scales)};
  const Mask fits = ops::less(largest, detail::constant_tensor(shape, limits, x.device()));
  return (detail::flags_on(fits, x.device()) * detail::constant_tensor(shape, scales, x.device()))
      .max();
}

// Returns x·factor. The backward pass multiplies by `gradient_factor` instead.
template <class Factor>
Tensor rescaled(const Tensor& x, const Factor& factor, double gradient_factor) {
  return record(x.detach() * factor, "dist_matrix", {x}, {},
                [gradient_factor](const BackwardContext& c) {
                  return std::vector<std::optional<Tensor>>{c.gradient.detach() * gradient_factor};
                });
}

// The backward pass omits the scale: it cancels there, but could overflow before it does.
template <class Scale>
Tensor scaled_distances(const Tensor& x, const std::optional<Tensor>& y, const Scale& scale) {
  const std::optional<Tensor> others = y ? std::optional(rescaled(*y, scale, 1)) : std::nullopt;
  return rescaled(PoincareBall().dist_matrix(rescaled(x, scale, 1), others), 0.5 / scale, 0.5);
}

}  // namespace

Tensor Euclidean::dist(const Tensor& x, const Tensor& y, bool squared) {
  check_flat_points("dist", x, y);
  const Tensor difference = x - y;
  return squared ? ops::sum(difference * difference, -1, true) : ops::norm(difference, -1, true);
}

// Scales the points to within 2⁻¹³ of the origin, where the ball's distance is twice the Euclidean
// one to float32 precision. The ball's kernels avoid the cancellation of ‖x‖² + ‖y‖² − 2⟨x, y⟩ for
// close points, on every device.
Tensor Euclidean::dist_matrix(const Tensor& x, const std::optional<Tensor>& y) {
  detail::check_matrices("dist_matrix", x, y.value_or(x));
  check_flat_points("dist_matrix", x, y.value_or(x));
  if (const auto gpu = detail::gpu_to_follow("dist_matrix", {&x, y ? &*y : nullptr})) {
    return dist_matrix(x.to(*gpu), y.value_or(x).to(*gpu));
  }
  const bool is_on_gpu = !x.device().is_cpu() && x.size() > 0 && (!y || y->size() > 0);
  return is_on_gpu ? scaled_distances(x, y, scale_on_gpu(x, y))
                   : scaled_distances(x, y, scale_on_host(x, y));
}

}  // namespace spiraltorch
