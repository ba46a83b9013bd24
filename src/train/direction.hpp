// Whether early stopping minimises or maximises what it monitors.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/train/fit.hpp"
#include "spiraltorch/train/scores.hpp"

namespace spiraltorch::train {

/// Turns monitored values into costs, which are to be small. For a metric that states no direction,
/// it learns the direction from the metric's value for a perfect prediction.
class Direction {
 public:
  /// `options` must have passed the checks of `fit`.
  Direction(const FitOptions& options, const nn::Loss& loss);

  [[nodiscard]] bool is_known() const noexcept { return kind_ != Kind::unknown; }
  /// Gives the metric a perfect prediction for a batch, shaped like the model's `output`.
  void add(const Tensor& output, const Batch& batch, Scores scores);
  /// Decides by the batches added, for which the model has reached `value`. Returns the text of a
  /// warning if the direction is doubtful, and otherwise an empty text. The value 0 decides
  /// nothing, so the batches of the next epoch are examined.
  [[nodiscard]] std::string decide(double value);

  /// While the direction is unknown, the value counts as a score.
  [[nodiscard]] double cost(double value) const;
  /// Returns whether `value` has this cost, in any direction that is still possible.
  [[nodiscard]] bool may_cost(double value, double stored) const;

 private:
  enum class Kind : std::uint8_t { unknown, min, max, nearest_to_zero };

  const nn::Loss& loss_;
  Kind kind_ = Kind::min;
  const Metric* monitored_ = nullptr;
  std::unique_ptr<Metric> perfect_;  // null once a perfect prediction has proved impossible
  std::string name_;
  std::string doubt_;  // why the metric may be an error, although it is maximised
};

}  // namespace spiraltorch::train
