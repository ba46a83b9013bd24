#include "spiraltorch/geometry/wrapped_normal.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <numbers>
#include <string_view>
#include <vector>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "tensor/operand_devices.hpp"
#include "tensor/value_checks.hpp"

namespace spiraltorch {
namespace {

constexpr std::string_view kWrapped = "WrappedNormal";

Tensor scale_tensor(const Scalars& scale, const Tensor& mean) {
  if (const auto* number = std::get_if<double>(&scale)) {
    return Tensor::full(1, 1, *number, {.requires_grad = false, .device = mean.device()});
  }
  return std::get<Tensor>(scale);
}

void check_scale(const Tensor& scale, const Tensor& mean) {
  detail::check_matrices(kWrapped, mean, scale);
  detail::check_devices(kWrapped, {&mean, &scale});
  const bool rows_fit = scale.rows() == 1 || mean.rows() == 1 || scale.rows() == mean.rows();
  if (!rows_fit || (scale.cols() != 1 && scale.cols() != mean.cols())) {
    fail(Errc::shape_mismatch, kWrapped,
         text("scale: got ", to_text(scale.shape()), ", expected a number or a shape that fits ",
              to_text(mean.shape())));
  }
}

void check_scale_value(double value) {
  if (value > 0 && std::isfinite(value)) return;
  fail(std::isfinite(value) ? Errc::invalid_value : Errc::non_finite, kWrapped,
       text("scale: got ", value, ", expected finite numbers > 0"));
}

void check_scale_values(const Scalars& scale) {
  if (const auto* number = std::get_if<double>(&scale)) {
    return check_scale_value(static_cast<float>(*number));
  }
  using Limits = std::numeric_limits<float>;
  const Tensor given = std::get<Tensor>(scale).detach();
  detail::check_if_outside(given, Limits::denorm_min(), Limits::max(),
                           [given] { std::ranges::for_each(given.data(), check_scale_value); });
}

// Computes ln(sinh(t·x)/(t·x)) by a kernel, since a composition in float32 would cancel near 0.
Tensor log_sinhc(const Tensor& x, double t) {
  check_shape("log_prob", x.rows(), x.cols());
  Tensor value = detail::empty_tensor(x.sizes(), x.device());
  const Tensor slope = Tensor::empty(x.rows(), x.cols(), x.device());
  const std::array in{detail::operand_of(x)};
  const std::array out{detail::operand_of(value), detail::operand_of(slope)};
  launch(OpId::log_sinhc, {.in = in, .out = out, .scalars = {&t, 1}, .ints = {}});
  return record(std::move(value), "log_sinhc", {x}, {slope}, [](const BackwardContext& c) {
    return std::vector<std::optional<Tensor>>{ops::mul(c.gradient, c.saved[0])};
  });
}

Tensor origin_of(const Tensor& mean) {
  return Tensor::zeros(1, mean.cols(), {.requires_grad = false, .device = mean.device()});
}

}  // namespace

WrappedNormal::WrappedNormal(const Tensor& mean, const Scalars& scale, const PoincareBall& ball)
    : ball_(ball), mean_(mean), scale_(scale_tensor(scale, mean)) {
  check_scale(scale_, mean_);
  check_scale_values(scale);
}

std::string WrappedNormal::repr() const {
  return text("WrappedNormal(", mean_.repr(), ", ", scale_.repr(), ", ", ball_.repr(), ")");
}

// The conformal factor at the origin is 2, so a tangent vector's coordinates there are half its
// hyperbolic length.
Tensor WrappedNormal::sample(std::optional<std::int64_t> rows,
                             std::optional<std::uint64_t> seed) const {
  const std::int64_t own = std::max(mean_.rows(), scale_.rows());
  const std::int64_t count = rows.value_or(own);
  if (count < 1 || (own != 1 && count != own)) {
    fail(Errc::invalid_value, "sample",
         text("rows: got ", count, ", expected ",
              own == 1 ? "at least 1" : text(own, ", one a mean")));
  }
  const Tensor normal = Tensor::randn(count, mean_.cols(), seed, {.device = mean_.device()});
  const Tensor vector = ops::scale(ops::mul(normal, scale_), 0.5);
  return ball_.expmap(mean_, ball_.parallel_transport(origin_of(mean_), mean_, vector));
}

Tensor WrappedNormal::log_prob(const Tensor& x) const {
  const auto dim = static_cast<double>(mean_.cols());
  const Tensor vector =
      ops::scale(ball_.parallel_transport(mean_, origin_of(mean_), ball_.logmap(mean_, x)), 2.0);
  const Tensor squares = ops::sum(ops::pow(ops::div(vector, scale_), 2.0), -1, true);
  const Tensor widths = ops::scale(ops::sum(ops::log(detail::folded(scale_)), -1, true),
                                   dim / static_cast<double>(scale_.cols()));
  const Tensor stretch =
      ops::scale(log_sinhc(ops::norm(vector, -1, true), 1.0 / ball_.radius()), dim - 1.0);
  Tensor out = -0.5 * dim * std::log(2.0 * std::numbers::pi) - squares * 0.5 - widths - stretch;
  const bool is_one_point = std::max({x.ndim(), mean_.ndim(), scale_.rows() > 1 ? 2 : 0}) < 2;
  return is_one_point ? detail::with_ndim(std::move(out), 1) : out;
}

}  // namespace spiraltorch
