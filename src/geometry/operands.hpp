// Argument checks of row-wise operations, and of the means of points.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string_view>
#include <vector>

#include "spiraltorch/geometry/poincare_ball.hpp"

namespace spiraltorch::geometry {

using Operands = std::initializer_list<const Tensor*>;

/// The operands of a row-wise operation as matrices on one device. Their leading axes broadcast.
class PointRows {
 public:
  /// `t` is a number, or has one for each point. Throws `shape_mismatch` unless the operands fit.
  PointRows(std::string_view op, Operands points, const Scalars* t = nullptr);

  /// Gives a result, which has a row for each point, the leading axes.
  [[nodiscard]] Tensor unfolded(Tensor result) const;

  /// The points as (r,c) or (1,c), and then t as (r,1) or (1,1).
  std::vector<Tensor> matrices;
  /// The largest number of rows, and the columns of a point.
  Shape shape;

 private:
  void fold(std::string_view op, std::int64_t cols);

  std::optional<Sizes> sizes_;  // of the broadcast points, unless they are a matrix
};

/// The given weights as one number for each row. Throws `length_mismatch`, `shape_mismatch`,
/// `non_finite` or `invalid_value`.
[[nodiscard]] std::vector<double> checked_weights(std::string_view op, const Weights& weights,
                                                  std::int64_t rows);

/// Throws unless `tol` is finite and > 0, and max_iter ≥ 1.
void check_mean_options(std::string_view op, double tol, std::int64_t max_iter);

}  // namespace spiraltorch::geometry
