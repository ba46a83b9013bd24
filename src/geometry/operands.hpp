// Argument checks of row-wise operations, and of the means of points.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string_view>
#include <vector>

#include "spiraltorch/geometry/poincare_ball.hpp"

namespace spiraltorch::geometry {

using Operands = std::initializer_list<const Tensor*>;

/// r of operands that are (r,c) or (1,c).
[[nodiscard]] Shape common_rows(std::string_view op, Operands operands);

/// t as a (1,1) or (r,1) tensor beside operands of r rows; `rows` becomes the larger number.
[[nodiscard]] Tensor as_column(std::string_view op, const Scalars& t, std::int64_t& rows,
                               DeviceId device);

/// The given weights as one number for each row. Throws `length_mismatch`, `shape_mismatch`,
/// `non_finite` or `invalid_value`.
[[nodiscard]] std::vector<double> checked_weights(std::string_view op, const Weights& weights,
                                                  std::int64_t rows);

/// Throws unless `tol` is finite and > 0, and max_iter ≥ 1.
void check_mean_options(std::string_view op, double tol, std::int64_t max_iter);

}  // namespace spiraltorch::geometry
