// The loss at which a series of calls of `train_epoch` began.
#pragma once

#include <optional>
#include <string>

#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/train/epoch_source.hpp"

namespace spiraltorch::train {

/// Follows consecutive epochs of one module with one loss and data set. A loss that grows from
/// epoch to epoch shows only beside the first one's, above all if an epoch has a single batch.
class RepeatedEpochs {
 public:
  /// Adds an epoch whose first batch had this loss and target. Returns the first loss of its
  /// series.
  [[nodiscard]] double add(const nn::Loss& loss, const EpochSource& source, double first_loss,
                           const Tensor& first_target);

 private:
  [[nodiscard]] bool has_same_data(const EpochSource& source, const Tensor& first_target) const;

  std::string loss_;
  std::optional<DataLoader> loader_;
  Tensor first_target_;  // stands for batches that come from no loader
  double first_loss_ = 0.0;
};

}  // namespace spiraltorch::train
