// Makes sample weights mean the same at every batch size. A loss is a weighted mean over its batch,
// which would cancel the weight of a rare heavy row. A step therefore multiplies the gradient by
// the batch's mean weight, relative to the mean weight of all rows.
#pragma once

#include <cstdint>
#include <optional>

#include "spiraltorch/data/data_loader.hpp"

namespace spiraltorch::train {

/// The sum of some rows' weights, and the number of these rows.
struct WeightSum {
  double sum = 0.0;
  std::int64_t rows = 0;

  WeightSum& operator+=(const WeightSum& other) {
    sum += other.sum;
    rows += other.rows;
    return *this;
  }
  [[nodiscard]] double mean() const { return rows > 0 ? sum / static_cast<double>(rows) : 0.0; }
};

/// The weights of a step's batches. It is empty for a batch without weights.
struct BatchWeights {
  WeightSum own{};
  WeightSum of_loader{};  ///< empty if they are not known in advance
};

/// The weights that a trainer compares those of a batch with.
class SampleWeights {
 public:
  /// Reads the loader's weights when its first batch with weights arrives. Those of a stream, and
  /// those that a `map` may change, cannot be read in advance.
  void prepare(const std::optional<DataLoader>& loader, const Batch& batch);
  [[nodiscard]] BatchWeights of(const Batch& batch) const;
  /// Returns the factor of the gradient. Without a loader's weights, it compares those of the batch
  /// with all that have been trained on, including its own.
  [[nodiscard]] double factor(const BatchWeights& batch) const;

  WeightSum trained{};  ///< of the steps whose loader's weights were not known

 private:
  std::optional<DataLoader> loader_;
  WeightSum of_loader_;
};

}  // namespace spiraltorch::train
