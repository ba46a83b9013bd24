// The interface of streaming evaluation metrics.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/data/sample.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch {

/// A score of predictions that is accumulated over any number of batches.
class SPIRALTORCH_API Metric {
 public:
  Metric() = default;
  Metric(const Metric&) = delete;
  Metric& operator=(const Metric&) = delete;
  virtual ~Metric() = default;

  [[nodiscard]] virtual std::string name() const = 0;
  [[nodiscard]] virtual bool higher_is_better() const { return true; }
  /// Whether `higher_is_better` is known to be right. If not, early stopping finds out whether the
  /// metric is an error (see `EarlyStopping::mode`).
  [[nodiscard]] virtual bool states_direction() const { return !higher_is_better(); }
  /// Returns a new metric of the same type that has seen no batch.
  [[nodiscard]] virtual std::unique_ptr<Metric> fresh() const = 0;
  /// Adds a batch. `prediction` is the module's output for `batch.input`.
  virtual void update(const Tensor& prediction, const Batch& batch) = 0;
  /// Adds the state of another metric of the same type.
  virtual void merge(const Metric& other) = 0;
  /// Returns the score of all batches so far; NaN without any.
  [[nodiscard]] virtual double value() const = 0;
};

}  // namespace spiraltorch
