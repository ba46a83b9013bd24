// Products with the Gibbs kernel in logarithms, so that nothing underflows however far cells are
// apart: out[z] = ln Σ_x exp(in[x] − scale · |x − z|²).
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace spiraltorch::zspace {

using Numbers = std::vector<double>;

constexpr double kEmpty = -1e200;  ///< stands for the logarithm of 0

/// Consecutive cells along one axis of a grid.
struct Interval {
  std::int64_t first = 0;
  std::int64_t count = 0;
};

/// Sums along the first axis of `in`, whose cells are 1 apart. That axis is the result's last.
[[nodiscard]] Numbers soft_sums_along(const Numbers& in, Interval from, Interval to, double scale);

/// Rows of a matrix of squared distances.
struct CostRows {
  std::vector<const double*> rows;
  std::size_t columns = 0;
  static constexpr std::size_t kBlock = 4;  ///< rows are padded to a multiple of it
};

/// `in` has a number for each row and the result one for each column, or the reverse.
[[nodiscard]] Numbers soft_sums_to_columns(const Numbers& in, const CostRows& costs, double scale);
[[nodiscard]] Numbers soft_sums_to_rows(Numbers in, const CostRows& costs, double scale);

}  // namespace spiraltorch::zspace
