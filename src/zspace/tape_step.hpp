// A step of one tape, and the bound of the default step.
#pragma once

#include <cstdint>
#include <optional>

#include "spiraltorch/tensor/index_tensor.hpp"
#include "spiraltorch/zspace/hypergrad.hpp"

namespace spiraltorch::detail {

/// The step count at which the default step reaches its smallest bound. Loaded parameters start
/// there.
inline constexpr std::int64_t kStepsToLeastBound = 600;

enum class StepRule : std::uint8_t {
  plain,
  default_of_hyperbolic,  ///< the default step
  default_of_euclidean,   ///< the same, but a new tape's step is not shorter than the plain one
};

struct TapeStepOptions {
  StepRule rule = StepRule::plain;
  bool may_take_rows = true;  ///< whether a sparse gradient updates only its rows
};

/// A step is computed first and applied later, so that several tapes step either all or not at all.
class TapeStep {
 public:
  /// Makes every check of `Hypergrad::apply`, and changes nothing.
  TapeStep(const Hypergrad& tape, const Tensor& weights, TapeStepOptions options);

  /// The new values of the rows that move.
  [[nodiscard]] const Tensor& next() const noexcept { return next_; }
  /// Writes the new values into the weights, empties the tape, and counts the step.
  void take(Hypergrad& tape);

 private:
  Tensor weights_;
  std::optional<IndexTensor> rows_;  // unset means all rows
  Tensor before_, next_;
};

}  // namespace spiraltorch::detail
