// A step of one tape, and the bound of the default step.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>

#include "spiraltorch/tensor/index_tensor.hpp"
#include "spiraltorch/zspace/hypergrad.hpp"
#include "zspace/gradient_sums.hpp"

namespace spiraltorch::detail {

/// The step count at which the default step reaches its smallest bound. Loaded parameters start
/// there.
inline constexpr std::int64_t kStepsToLeastBound = 600;

/// A network's tape takes longer steps while its relative gradients stay below this. An ordinary
/// first layer has 0.13 to 0.5, and a stalled one at most 0.03. Trained weights start there.
inline constexpr double kOrdinaryGradient = 0.12;
/// Stands for the largest gradient of a tape that was stored without one.
inline constexpr double kUnknownGradient = std::numeric_limits<double>::infinity();

enum class StepRule : std::uint8_t {
  plain,
  default_of_hyperbolic,  ///< the default step
  default_of_euclidean,   ///< the same, but a new tape's step is not shorter than the plain one
  default_of_network,     ///< the same, and steps are longer if all gradients have been small
};

struct TapeStepOptions {
  StepRule rule = StepRule::plain;
  bool may_take_rows = true;   ///< whether a sparse gradient updates only its rows
  bool counts_as_new = false;  ///< whether the tape's recent steps are taken to be none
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
