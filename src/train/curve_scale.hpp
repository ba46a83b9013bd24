// The vertical axis of a learning curve's plot, and downsampling of its values.
#pragma once

#include <cstdint>
#include <vector>

#include "spiraltorch/train/learning_curve.hpp"

namespace spiraltorch::train {

/// Maps a series to heights from 0 (its minimum) to 1 (its largest finite value).
class CurveScale {
 public:
  explicit CurveScale(const LearningCurve::Series& series);
  /// NaN for what is not finite.
  [[nodiscard]] double height(double value) const;
  /// The number at a height.
  [[nodiscard]] double value(double height) const;
  /// Whether there is any finite number.
  [[nodiscard]] bool has_numbers() const noexcept { return most_ >= least_; }

 private:
  bool in_tens_ = false;  // logarithmic, as the maximum exceeds a hundred times the minimum
  double least_;
  double most_;
};

/// Downsamples to at most `most` means of the finite values. A piece without any gives NaN.
[[nodiscard]] std::vector<double> in_pieces(const std::vector<double>& values, std::size_t most);

/// Whether any of them is finite.
[[nodiscard]] bool has_finite(const std::vector<double>& values);

}  // namespace spiraltorch::train
