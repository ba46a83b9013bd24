// Products with the Gibbs kernel in the log domain, so that nothing underflows however far cells
// are apart: out[z] = ln Σ_x exp(in[x] − scale · |x − z|²).
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

namespace spiraltorch::zspace {

using Numbers = std::vector<double>;

constexpr double kEmpty = -1e200;  ///< represents the logarithm of 0

/// Consecutive cells along one axis of a grid.
struct Interval {
  std::int64_t first = 0;
  std::int64_t count = 0;
};

/// Rows of a matrix of squared distances.
struct CostRows {
  std::vector<const double*> rows;
  std::size_t columns = 0;
  static constexpr std::size_t kBlock = 4;  ///< rows are padded to a multiple of this
};

/// The kernels, in one version for each instruction set.
struct SoftSums {
  /// Sums along the first axis of `in`, whose cells are 1 apart. That axis is the result's last.
  Numbers (*along)(const Numbers& in, Interval from, Interval to, double scale);
  /// `to_columns` maps one number per row to one per column, and `to_rows` does the reverse.
  Numbers (*to_columns)(const Numbers& in, const CostRows& costs, double scale);
  Numbers (*to_rows)(Numbers in, const CostRows& costs, double scale);
  Numbers (*exponentials)(Numbers logs);
  Numbers (*logarithms)(Numbers masses);
};

[[nodiscard]] const SoftSums& soft_sums();

/// Returns eˣ, which is 0 below x = −350 and constant above 350.
[[nodiscard]] inline Numbers exponentials(Numbers logs) {
  return soft_sums().exponentials(std::move(logs));
}

/// Returns the logarithms of masses, with `kEmpty` for 0.
[[nodiscard]] inline Numbers logarithms(Numbers masses) {
  return soft_sums().logarithms(std::move(masses));
}

}  // namespace spiraltorch::zspace
