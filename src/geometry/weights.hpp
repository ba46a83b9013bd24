#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "spiraltorch/geometry/poincare_ball.hpp"

// Argument checks of the means of points.
namespace spiraltorch::geometry {

/// The given weights as one number for each row. Throws `length_mismatch`, `shape_mismatch`,
/// `non_finite` or `invalid_value`.
[[nodiscard]] std::vector<double> checked_weights(std::string_view op, const Weights& weights,
                                                  std::int64_t rows);

/// Throws unless `tol` is finite and > 0, and max_iter ≥ 1.
void check_mean_options(std::string_view op, double tol, std::int64_t max_iter);

}  // namespace spiraltorch::geometry
