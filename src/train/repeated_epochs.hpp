// The loss at which a series of calls of `train_epoch` began.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/train/epoch_source.hpp"

namespace spiraltorch::train {

/// Recognises a tensor's values again, without keeping its memory alive.
class Fingerprint {
 public:
  explicit Fingerprint(const Tensor& x);
  [[nodiscard]] bool matches(const Tensor& x) const;

 private:
  Shape shape_;
  std::uint64_t checksum_ = 0;  // of a tensor on the CPU

  // A checksum would wait for a GPU. Its tensor is copied there, and compared only if the next one
  // may differ.
  Tensor copy_;
  std::weak_ptr<detail::Storage> storage_;
  std::uint64_t changes_ = 0;
};

/// Follows consecutive epochs of one module with one loss and data set. A loss that grows from
/// epoch to epoch shows only beside the first one's, above all if an epoch has a single batch.
class RepeatedEpochs {
 public:
  /// Notes an epoch's first target, which stands for batches that come from no loader.
  void begin_without_loader(const Tensor& first_target);
  /// Adds an epoch whose first batch had this loss. Returns the first loss of its series.
  [[nodiscard]] double add(const nn::Loss& loss, const EpochSource& source, double first_loss);

 private:
  std::string loss_;
  std::optional<DataLoader> loader_;
  std::optional<Fingerprint> first_target_;
  std::optional<double> first_loss_;  // unset if the next epoch begins a series
};

}  // namespace spiraltorch::train
