// The base class of classification metrics, and the lookup of metrics by name.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "spiraltorch/tensor/tensor.hpp"
#include "spiraltorch/train/metric.hpp"
#include "train/class_rows.hpp"

namespace spiraltorch::train {

/// A validated batch on the host, as classification metrics take it.
struct ClassRows {
  std::int64_t count = 0;
  std::int64_t cols = 0;  ///< columns of the scores; a single one is the positive class's logit
  std::shared_ptr<const float> scores{};
  std::shared_ptr<const float> shares{};  ///< the targets if they are probabilities, else null
  std::vector<std::int64_t> truth{};
  std::vector<float> weights{};  ///< empty if all are 1

  [[nodiscard]] double weight(std::int64_t row) const;
  [[nodiscard]] std::int64_t said(std::int64_t row) const;
};

/// Validates each batch before it updates any count.
class ClassMetric : public Metric {
 public:
  explicit ClassMetric(std::string name) : name_(std::move(name)) {}
  [[nodiscard]] std::string name() const final { return name_; }
  [[nodiscard]] bool states_direction() const final { return true; }
  void update(const Tensor& prediction, const Batch& batch) final;
  void merge(const Metric& other) final;
  [[nodiscard]] double value() const final {
    seen_.report();
    return score();
  }
  [[nodiscard]] virtual double score() const = 0;

 protected:
  virtual void take(const ClassRows& rows) = 0;
  /// Merges `other`, which has the same type and name.
  virtual void take_over(const ClassMetric& other) = 0;
  [[nodiscard]] std::int64_t classes() const noexcept { return classes_; }

 private:
  std::string name_;
  LogitsSeen seen_;
  std::int64_t classes_ = 0;  // 0 before the first batch
  std::int64_t cols_ = 0;
  std::int64_t batches_ = 0;
};

/// Throws unless `from` can be merged into `into`: they must be distinct objects of the same kind,
/// which `same` indicates.
void check_merge(const Metric& into, const Metric& from, bool same);

/// The classification metric with this name, or null.
[[nodiscard]] std::unique_ptr<Metric> class_metric(std::string_view name);
/// The regression metric with this name, or null.
[[nodiscard]] std::unique_ptr<Metric> number_metric(std::string_view name);
[[nodiscard]] bool is_number_metric(const Metric& metric);

}  // namespace spiraltorch::train
