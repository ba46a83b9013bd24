// A step of one tape.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "spiraltorch/tensor/index_tensor.hpp"
#include "spiraltorch/zspace/hypergrad.hpp"
#include "zspace/gradient_sums.hpp"

namespace spiraltorch::detail {

/// The step count at which the default step reaches its smallest bound. Loaded parameters start
/// there.
inline constexpr std::int64_t kStepsToLeastBound = 600;

/// A tape takes longer steps while its relative gradients stay below this. An ordinary
/// first layer has 0.13 to 0.5, and a stalled one at most 0.03. Trained weights start there.
inline constexpr double kOrdinaryGradient = 0.12;
/// A step up to this length cannot make finite weights overflow, even far out on a hyperboloid.
inline constexpr double kLongestSafeStep = 1e12;

/// A step is planned first and taken later, so that several tapes step either all or not at all.
class TapeStep {
 public:
  /// Reads the tape's gradient. With `may_take_rows`, a sparse one updates only its rows.
  TapeStep(const Hypergrad& tape, const Tensor& weights, bool may_take_rows = true);

  /// The gradient of the rows that move, or an undefined tensor if none does. It may be rescaled
  /// before `plan`.
  [[nodiscard]] Tensor& gradient() noexcept { return gradient_; }
  /// Makes these rows move along `gradient`, or all if they are unset. Another thread that reads
  /// the tape may have made its gradient dense since the caller saw its rows.
  void redirect(std::optional<IndexTensor> rows, Tensor gradient) {
    rows_ = std::move(rows);
    gradient_ = std::move(gradient);
  }
  /// Returns the present values of these rows.
  [[nodiscard]] Tensor points() const;

  /// Makes every check of `Hypergrad::apply`, and changes nothing. Sums of the gradient show that
  /// it and the weights are finite, so the step then needs no wait for a GPU.
  void plan(double rate, const std::optional<RowSums>& sums = {});
  /// The new values of the rows that move. They may be undefined if `plan` got sums.
  [[nodiscard]] const Tensor& next() const noexcept { return next_; }
  /// Writes the new values into the weights, empties the tape, and counts the step. A default step
  /// gives its gradient's relative length. Inside a `LaunchList`, this object must live until the
  /// list has finished.
  void take(Hypergrad& tape, double relative_gradient = 0.0);

 private:
  void step_in_place();

  const Hypergrad* tape_;
  TapeValues values_;
  Tensor weights_;
  std::optional<IndexTensor> rows_;  // unset means all rows
  Tensor gradient_;
  Tensor next_;
  std::optional<double> rate_in_place_;  // of a flat step, in place of `next_`
};

}  // namespace spiraltorch::detail
