// The base class of classification metrics, and the lookup of metrics by name.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "spiraltorch/tensor/tensor.hpp"
#include "spiraltorch/train/metric.hpp"
#include "train/metric_inputs.hpp"
#include "train/unread_batches.hpp"

namespace spiraltorch::train {

/// Validates each batch before it updates any count. A kernel reduces each row to a record, and a
/// GPU's records are read when the value is needed.
class ClassMetric : public Metric {
 public:
  explicit ClassMetric(std::string name) : name_(std::move(name)) {}
  [[nodiscard]] std::string name() const final { return name_; }
  [[nodiscard]] bool states_direction() const final { return true; }
  [[nodiscard]] std::unique_ptr<Metric> fresh() const final;
  /// Says what the predictions are, unless that has been said.
  void state_scores(Scores scores) noexcept {
    if (scores_ == Scores::unstated) scores_ = scores;
  }
  void update(const Tensor& prediction, const Batch& batch) final;
  void merge(const Metric& other) final;
  [[nodiscard]] double value() const final {
    unread_.read();
    if (is_like_probabilities_.value_or(false)) refuse_unstated_scores(name_);
    return score();
  }
  [[nodiscard]] virtual double score() const = 0;

 protected:
  virtual void take(std::span<const ScoredRow> rows) = 0;
  /// Gets each batch's scores after `take`, as logits, if `needs_scores` says so.
  virtual void take_scores(std::span<const float> /*logits*/, std::int64_t /*cols*/) {}
  [[nodiscard]] virtual bool needs_scores() const { return false; }
  /// Merges `other`, which has the same type and name.
  virtual void take_over(const ClassMetric& other) = 0;
  [[nodiscard]] std::int64_t classes() const noexcept { return classes_; }

 private:
  void add_scores_of(const Tensor& prediction);

  std::string name_;
  UnreadBatches unread_;
  Scores scores_ = Scores::unstated;
  std::optional<bool> is_like_probabilities_;  // of all rows so far, if their kind is in doubt
  std::int64_t classes_ = 0;                   // 0 before the first batch
  std::int64_t cols_ = 0;
  std::int64_t batches_ = 0;
};

/// Throws unless `from` can be merged into `into`: they must be distinct objects of the same kind,
/// which `same` indicates.
void check_merge(const Metric& into, const Metric& from, bool same);

/// The classification metric with this name, or null.
[[nodiscard]] std::unique_ptr<ClassMetric> class_metric(std::string_view name);
/// The regression metric with this name, or null.
[[nodiscard]] std::unique_ptr<Metric> number_metric(std::string_view name);
[[nodiscard]] bool is_number_metric(const Metric& metric);

}  // namespace spiraltorch::train
