// Classification metrics for losses that give each column a label of its own.
#pragma once

#include <memory>
#include <string>

#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/train/metric.hpp"
#include "train/unread_batches.hpp"

namespace spiraltorch::train {

/// Returns whether the loss compares each output with a label between 0 and 1.
[[nodiscard]] bool has_label_for_each_output(const nn::Loss& loss);

/// Is a classification metric as long as each row of the targets sums to 1. Otherwise it is the
/// micro average, which counts every label of every row as a binary decision. A later batch may
/// decide this, so both are gathered.
class LabelMetric final : public Metric {
 public:
  explicit LabelMetric(const Metric& of_classes);

  [[nodiscard]] std::string name() const override { return classes_->name(); }
  [[nodiscard]] bool higher_is_better() const override { return classes_->higher_is_better(); }
  [[nodiscard]] bool states_direction() const override { return true; }
  [[nodiscard]] std::unique_ptr<Metric> fresh() const override;
  void update(const Tensor& prediction, const Batch& batch) override;
  void merge(const Metric& other) override;
  [[nodiscard]] double value() const override;

 private:
  void update_labels(const Tensor& prediction, const Batch& batch);

  std::unique_ptr<Metric> classes_, labels_;
  UnreadBatches unread_;
  bool has_several_labels_ = false;  // whether some row does not sum to 1
  bool has_soft_labels_ = false;     // whether some label is neither 0 nor 1
};

}  // namespace spiraltorch::train
