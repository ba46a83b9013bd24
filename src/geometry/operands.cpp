#include "geometry/operands.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/checks.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/axes.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "tensor/operand_devices.hpp"

namespace spiraltorch::geometry {
namespace {

std::vector<double> weight_values(std::string_view op, const Weights& weights, std::int64_t rows) {
  if (const auto* numbers = std::get_if<std::vector<double>>(&weights)) return *numbers;
  const auto& column = std::get<Tensor>(weights);
  if (column.cols() != 1) {
    fail(Errc::shape_mismatch, op,
         text("weights: got ", to_text(column.shape()), ", expected (", rows, ", 1)"));
  }
  const auto data = column.data();
  return {data.begin(), data.end()};
}

Shape common_rows(std::string_view op, const std::vector<Tensor>& points) {
  Shape shape = points.front().shape();
  for (const Tensor& x : points) shape.rows = std::max(shape.rows, x.rows());
  const auto has_axes = [](const Tensor& x) { return x.ndim() > 2; };
  const bool broadcasts = std::ranges::any_of(points, has_axes);
  for (const Tensor& x : points) {
    if (x.cols() == shape.cols && (broadcasts || x.rows() == shape.rows || x.rows() == 1)) continue;
    fail(Errc::shape_mismatch, op,
         text("operands: got ", to_text(points.front().sizes()), " and ", to_text(x.sizes()),
              ", expected equal shapes or a (1,", shape.cols, ") row"));
  }
  return shape;
}

// Returns t with a last axis of length 1, unless it is a number.
Tensor scalars_beside(std::string_view op, const Scalars& t, const Tensor& points,
                      std::int64_t rows) {
  if (const auto* value = std::get_if<double>(&t)) {
    const TensorOptions beside{.requires_grad = false, .device = points.device()};
    return detail::with_ndim(Tensor::full(1, 1, *value, beside), 0);
  }
  const Tensor& given = std::get<Tensor>(t);
  const bool lacks_last = given.ndim() == 1 || (given.ndim() > 1 && given.ndim() < points.ndim());
  const Tensor column =
      lacks_last ? detail::viewed(given, detail::unsqueezed_sizes(given.sizes(), -1)) : given;
  const bool broadcasts = column.ndim() > 2 || points.ndim() > 2;
  if (column.cols() != 1 ||
      !(broadcasts || column.rows() == rows || column.rows() == 1 || rows == 1)) {
    fail(Errc::shape_mismatch, op,
         text("t: got ", to_text(given.sizes()), ", expected a number or ",
              broadcasts ? to_text(points.sizes().with_last(1)) : text("(", rows, ", 1)")));
  }
  return column;
}

}  // namespace

PointRows::PointRows(std::string_view op, Operands points, const Scalars* t)
    : matrices(detail::on_one_device(op, points)), shape(common_rows(op, matrices)) {
  if (t != nullptr) {
    const Tensor& widest = *std::ranges::max_element(matrices, {}, &Tensor::ndim);
    const Tensor column = scalars_beside(op, *t, widest, shape.rows);
    const DeviceId device = detail::gpu_to_follow(op, {&widest, &column}).value_or(widest.device());
    matrices.push_back(column);
    for (Tensor& x : matrices) x = x.to(device);
    shape.rows = std::max(shape.rows, column.rows());
  }

  const int ndim = std::ranges::max_element(matrices, {}, &Tensor::ndim)->ndim();
  if (ndim < 2) sizes_ = Sizes{shape.cols};
  if (ndim > 2) fold(op, shape.cols);
}

// A kernel repeats a single row itself. Any other operand is expanded.
void PointRows::fold(std::string_view op, std::int64_t cols) {
  Sizes all;
  for (const Tensor& x : matrices) all = broadcast_sizes(op, all, x.sizes().with_last(cols));
  shape = all.matrix();
  for (Tensor& x : matrices) {
    const bool fits = x.rows() == 1 || x.rows() == shape.rows;
    x = detail::folded(fits ? x : ops::expand(x, all.with_last(x.cols())));
  }
  sizes_ = all;
}

Tensor PointRows::unfolded(Tensor result) const {
  return sizes_ ? detail::unfolded(std::move(result), *sizes_) : std::move(result);
}

std::vector<double> checked_weights(std::string_view op, const Weights& weights,
                                    std::int64_t rows) {
  auto values = weight_values(op, weights, rows);
  if (!std::cmp_equal(values.size(), rows)) {
    fail(Errc::length_mismatch, op,
         text("weights: got ", values.size(), ", expected one for each row: ", rows));
  }
  for (std::size_t i = 0; i < values.size(); ++i) {
    const double w = values[i];
    if (!std::isfinite(w)) {
      fail(Errc::non_finite, op, text("weight ", i, ": got ", w, ", expected a finite number"));
    }
    if (w < 0) fail(Errc::invalid_value, op, text("weight ", i, ": got ", w, ", expected >= 0"));
  }
  return values;
}

void check_mean_options(std::string_view op, double tol, std::int64_t max_iter) {
  if (!(tol > 0) || !std::isfinite(tol)) {
    fail(std::isfinite(tol) ? Errc::invalid_value : Errc::non_finite, op,
         text("tol: got ", tol, ", expected a finite number > 0"));
  }
  check_count(op, "max_iter", max_iter, 1);
}

}  // namespace spiraltorch::geometry
