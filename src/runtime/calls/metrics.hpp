// The arguments and results of the kernels of metrics.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <limits>
#include <tuple>

#include "runtime/calls/call.hpp"

namespace spiraltorch {

/// `scored_rows`
struct ScoredRowsCall {
  bool are_probabilities = false;
  bool are_log_probabilities = false;
  bool wants_loss = false;
  bool wants_likeness = false;  ///< whether `is_like_probabilities` is needed

  auto fields() {
    return std::tie(are_probabilities, are_log_probabilities, wants_loss, wants_likeness);
  }
};

/// `column_moments`
struct ColumnMomentsCall {
  bool wants_spread = false;

  auto fields() { return std::tie(wants_spread); }
};

/// What classification metrics need of one row. An invalid row is all zeros.
struct ScoredRow {
  double loss = 0.0;  ///< the cross entropy, if it is wanted
  float weight = 0.0F;
  std::int32_t truth = 0;
  std::int32_t said = 0;
  std::uint32_t is_like_probabilities = 0;  ///< whether the scores could be probabilities
};
static_assert(sizeof(ScoredRow) == 24, "wgsl/metric_rows.wgsl writes six words");

/// The sufficient statistics of one column of predictions p and targets t.
struct ColumnMoments {
  double weight = 0.0;
  double absolute = 0.0;  ///< Σw·|p - t|
  double squares = 0.0;   ///< Σw·(p - t)²
  double mean = 0.0;      ///< the mean of the targets, if the spread is wanted
  double spread = 0.0;    ///< Σw·(t - mean)²
};

/// Converts a probability to a logit; that of a single column is the log odds. 0 and 1 are taken as
/// their nearest float32 neighbours.
[[nodiscard]] inline float logit_of_probability(float probability, std::int64_t cols) {
  constexpr double kLeast = std::numeric_limits<float>::min();
  constexpr double kMost = 1.0 - 0x1p-25;
  const double share = std::clamp(double{probability}, kLeast, kMost);
  return static_cast<float>(std::log(cols == 1 ? share / (1.0 - share) : share));
}

/// Returns log(eᵃ + eᵇ) without overflow.
[[nodiscard]] inline double log_of_sum(double a, double b) {
  const double top = std::max(a, b);
  return std::isinf(top) ? top : top + std::log1p(std::exp(std::min(a, b) - top));
}

}  // namespace spiraltorch
