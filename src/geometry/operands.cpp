#include "geometry/operands.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/checks.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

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

}  // namespace

Shape common_rows(std::string_view op, Operands operands) {
  Shape shape = (*operands.begin())->shape();
  for (const Tensor* x : operands) shape.rows = std::max(shape.rows, x->rows());
  for (const Tensor* x : operands) {
    if (x->cols() == shape.cols && (x->rows() == shape.rows || x->rows() == 1)) continue;
    fail(Errc::shape_mismatch, op,
         text("operands: got ", to_text((*operands.begin())->shape()), " and ", to_text(x->shape()),
              ", expected equal shapes or a (1,", shape.cols, ") row"));
  }
  return shape;
}

Tensor as_column(std::string_view op, const Scalars& t, std::int64_t& rows, DeviceId device) {
  if (const auto* value = std::get_if<double>(&t)) {
    return Tensor::full(1, 1, *value, {.requires_grad = false, .device = device});
  }
  const auto& column = std::get<Tensor>(t);
  const bool fits =
      column.cols() == 1 && (column.rows() == rows || column.rows() == 1 || rows == 1);
  if (!fits) {
    fail(Errc::shape_mismatch, op,
         text("t: got ", to_text(column.shape()), ", expected a number or (", rows, ", 1)"));
  }
  rows = std::max(rows, column.rows());
  return column;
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
