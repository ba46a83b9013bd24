// A step of one tape, and the bound of the default step.
#pragma once

#include <cstdint>
#include <optional>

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

/// What the default steps of all tapes of a model share.
struct Pace {
  double unit = 1.0;   ///< of the loss, by which the gradients are divided
  double share = 1.0;  ///< multiplies the steps
  double floor = 1.0;  ///< multiplies the least step of trained weights in a further fit
  /// The factor that sample weights gave the gradients. It multiplies the steps too, so the rule
  /// that shortens long steps does not count it.
  double weight = 1.0;
};

/// Squares are summed in float32. So a gradient is divided by an extreme unit before it is
/// measured, and it is shrunk if its squares overflow.
[[nodiscard]] inline bool is_extreme_unit(double unit) { return unit < 1e-9 || unit > 1e15; }
inline constexpr double kShrinkOfHugeGradient = 0x1p-66;

/// Returns the gradient's length as a fraction of the parameter's size.
[[nodiscard]] double relative_length(const RowSums& sums);
/// Returns the rate of a default step, for a gradient of this relative length in the pace's unit.
[[nodiscard]] double default_rate(const TapeValues& values, double relative, const Pace& pace);

struct TapeStepOptions {
  std::optional<Pace> pace{};  ///< of a default step; without it, the step is plain
  bool may_take_rows = true;   ///< whether a sparse gradient updates only its rows
  /// The sums of the tape's gradient, if a GPU has measured them. The step then needs no wait, and
  /// `next` may be undefined.
  std::optional<RowSums> sums{};
};

/// A step is computed first and applied later, so that several tapes step either all or not at all.
class TapeStep {
 public:
  /// Makes every check of `Hypergrad::apply`, and changes nothing.
  TapeStep(const Hypergrad& tape, const Tensor& weights, TapeStepOptions options);

  /// The new values of the rows that move. They are undefined if a default step is taken in place.
  [[nodiscard]] const Tensor& next() const noexcept { return next_; }
  /// Writes the new values into the weights, empties the tape, and counts the step. Inside a
  /// `LaunchList`, this object must live until the list has finished.
  void take(Hypergrad& tape);

 private:
  /// Sets the relative gradient, and returns the step's rate.
  [[nodiscard]] double rate_of(const TapeValues& values, const TapeStepOptions& options);
  [[nodiscard]] bool plan_from_sums(const Hypergrad& tape, const TapeValues& values,
                                    const Tensor& gradient, const TapeStepOptions& options);
  void step_in_place();

  Tensor weights_;
  std::optional<IndexTensor> rows_;  // unset means all rows
  Tensor next_;
  Tensor flat_gradient_;  // with its rate, in place of `next_`
  double flat_rate_ = 0.0;
  double relative_gradient_ = 0.0;  // of a default step
};

}  // namespace spiraltorch::detail
