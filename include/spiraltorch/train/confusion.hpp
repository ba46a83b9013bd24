#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/list.hpp"
#include "spiraltorch/data/data_loader.hpp"
#include "spiraltorch/tensor/tensor.hpp"
#include "spiraltorch/train/prediction.hpp"

namespace spiraltorch {

/// Rows of one class that were taken for another.
struct Confusion {
  std::int64_t truth = 0;
  std::int64_t said = 0;
  std::int64_t rows = 0;
};

/// How many rows of each class were taken for which. As a text it fits 80 columns: a table, or the
/// pairs that are confused most where there are too many classes.
class SPIRALTORCH_API ConfusionMatrix {
 public:
  /// Classes of the same rows, each in [0, names.size()).
  ConfusionMatrix(List<std::int64_t> truth, List<std::int64_t> said,
                  std::vector<std::string> names);
  /// The same where accuracy, precision and recall count each row by its weight, a finite number
  /// >= 0. Without weights each row has 1.
  ConfusionMatrix(List<std::int64_t> truth, List<std::int64_t> said, std::vector<std::string> names,
                  std::span<const float> weights);

  [[nodiscard]] const std::vector<std::string>& names() const noexcept { return names_; }
  [[nodiscard]] std::int64_t rows() const noexcept { return rows_; }
  /// [truth][said].
  [[nodiscard]] std::vector<std::vector<std::int64_t>> counts() const;
  /// Whether the rows have weights.
  [[nodiscard]] bool weighted() const noexcept { return weighted_; }
  /// The sums of the rows' weights, [truth][said].
  [[nodiscard]] std::vector<std::vector<double>> weighted_counts() const;
  /// The fraction of rows that were taken for what they are.
  [[nodiscard]] double accuracy() const;
  /// Of each class: the fraction of the rows taken for it that belong to it; 0 where there are
  /// none.
  [[nodiscard]] std::vector<double> precision() const;
  /// Of each class: the fraction of its rows that were taken for it; 0 where there are none.
  [[nodiscard]] std::vector<double> recall() const;
  /// Pairs of different classes, most rows first.
  [[nodiscard]] std::vector<Confusion> most_confused(std::int64_t count = 10) const;

  [[nodiscard]] std::string text() const;
  [[nodiscard]] std::string svg() const;
  /// Writes it as an SVG file.
  void view(const std::string& path) const;

 private:
  [[nodiscard]] std::vector<double> sums(bool of_truth) const;
  [[nodiscard]] std::vector<double> shares_of(const std::vector<double>& wholes) const;
  [[nodiscard]] std::string table(bool numbered) const;
  [[nodiscard]] std::string pairs() const;

  std::vector<std::string> names_;
  std::vector<Confusion> cells_;  // that are not 0, by truth, then by what was said
  std::vector<double> weights_;   // of the cells
  std::int64_t rows_ = 0;
  bool weighted_ = false;
};

/// Of a prediction and what is true: class numbers, or rows of probabilities. Classes without names
/// have their numbers. `shape_mismatch` unless there are equally many rows. (B, T) class numbers
/// count as B·T rows, and those equal to `ignore_index` are left out.
///
/// @code
///   std::cout << confusion_matrix(trainer.predict(model, check), check).text();
/// @endcode
[[nodiscard]] SPIRALTORCH_API ConfusionMatrix confusion_matrix(const Prediction& prediction,
                                                               const Tensor& targets,
                                                               std::int64_t ignore_index = -100);
/// The same with the targets of a loader's epoch 0, which is what was predicted. The classes of a
/// table's loader are matched by name.
[[nodiscard]] SPIRALTORCH_API ConfusionMatrix confusion_matrix(const Prediction& prediction,
                                                               const DataLoader& targets,
                                                               std::int64_t ignore_index = -100);
/// The same with names of classes; `invalid_value` for one that the prediction does not know.
[[nodiscard]] SPIRALTORCH_API ConfusionMatrix confusion_matrix(const Prediction& prediction,
                                                               List<std::string> targets);

}  // namespace spiraltorch
