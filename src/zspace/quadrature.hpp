// The adaptive quadrature of integrated gradients: what its versions on the host and on a GPU
// share.
#pragma once

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <span>

#include "zspace/piece_sums.hpp"

namespace spiraltorch::zspace {

/// The target error of the attributions, half of the documented tolerance of 0.001. If the output
/// changes by less than 1, the tolerance is relative to that change, down to kSmallestChange.
inline constexpr double kAim = 5e-4;
inline constexpr double kSmallestChange = 0.1;
inline constexpr std::size_t kFurtherCalls = 2000;
inline constexpr int kRounds = 16;
/// Three-point Gauss-Legendre quadrature on [-1, 1].
inline constexpr std::array<double, 3> kNodes{-0.7745966692414834, 0.0, 0.7745966692414834};
inline constexpr std::array<double, 3> kWeights{5.0 / 9.0, 8.0 / 9.0, 5.0 / 9.0};
inline constexpr std::size_t kCallsToSplit = 1 + 2 * kNodes.size();
/// A new round's pieces share this part of the tolerance that is left, and at least kLeastLeft is.
inline constexpr double kPartOfRound = 0.5;
inline constexpr double kLeastLeft = 0.1;

/// The tolerances for one sum of outputs.
struct Tolerances {
  /// `sums` has that sum at each point of the path.
  explicit Tolerances(std::span<const double> sums) {
    double change = 0.0, largest = 0.0;
    for (std::size_t k = 0; k < sums.size(); ++k) {
      if (k > 0) change += std::abs(sums[k] - sums[k - 1]);
      largest = std::max(largest, std::abs(sums[k]));
    }
    rounding = kModelRounding * largest;
    allowed_gap = kAim * std::clamp(change, kSmallestChange, 1.0);
    allowed_error = kAim * std::max(change, kSmallestChange);
  }

  double rounding = 0.0, allowed_gap = 0.0, allowed_error = 0.0;
};

/// A segment of the line between two points. `from` and `to` are fractions of that line.
struct Segment {
  std::size_t line;
  double from, to;
  double before, after;            ///< the sum of the explained outputs at both ends
  std::array<double, 3> slopes{};  ///< the sum's derivative at the quadrature nodes
  double gap = 0.0;                ///< |Σ shares − change|, relative to the tolerance

  [[nodiscard]] double node(std::size_t k) const {
    return from + 0.5 * (to - from) * (1.0 + kNodes[k]);
  }
  [[nodiscard]] double weight(std::size_t k) const { return 0.5 * (to - from) * kWeights[k]; }

  void set_slopes(const std::array<double, 3>& found, const Tolerances& tolerances) {
    slopes = found;
    double sum = 0.0;
    for (std::size_t k = 0; k < slopes.size(); ++k) sum += slopes[k] * weight(k);
    gap = std::max(0.0, std::abs(sum - (after - before)) - tolerances.rounding) /
          tolerances.allowed_gap;
  }

  /// Returns where to split it. If its slope jumps between two constant values, as in piecewise
  /// linear networks, the total change locates the jump. Otherwise it is split in the middle.
  [[nodiscard]] double split_position() const {
    const auto [first, middle, last] = slopes;
    const double jump = last - first;
    double share = 0.5;
    if (std::min(std::abs(middle - first), std::abs(last - middle)) < 0.05 * std::abs(jump)) {
      const double found = (last - (after - before) / (to - from)) / jump;
      if (found > 0.001 && found < 0.999) share = found;
    }
    return from + share * (to - from);
  }

  /// Returns both parts, given the sum of the outputs at `split_position`.
  [[nodiscard]] std::array<Segment, 2> parts(double between) const {
    const double middle = split_position();
    return {{{line, from, middle, before, between}, {line, middle, to, between, after}}};
  }
};

/// Returns how many pieces of one sum a round may split, after this many calls of the model.
[[nodiscard]] inline std::size_t most_splits(int round, std::size_t calls) {
  return round < kRounds ? (kFurtherCalls - calls) / kCallsToSplit : 0;
}

}  // namespace spiraltorch::zspace
