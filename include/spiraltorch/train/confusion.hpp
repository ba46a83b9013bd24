// The confusion matrix of a classifier.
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

/// A cell of a confusion matrix: how many rows of class `truth` were predicted as class `said`.
struct Confusion {
  std::int64_t truth = 0;
  std::int64_t said = 0;
  std::int64_t rows = 0;
};

/// The number of rows for each true and predicted class. It prints within 80 columns, as a table
/// or, if there are too many classes, as a list of the most confused pairs.
class SPIRALTORCH_API ConfusionMatrix {
 public:
  /// Builds the matrix from the true and the predicted class of each row, each in [0,
  /// names.size()).
  ConfusionMatrix(List<std::int64_t> truth, List<std::int64_t> said,
                  std::vector<std::string> names);
  /// Builds the matrix with sample weights, which accuracy, precision and recall use. Each weight
  /// is a finite number >= 0. Without weights, each row has weight 1.
  ConfusionMatrix(List<std::int64_t> truth, List<std::int64_t> said, std::vector<std::string> names,
                  std::span<const float> weights);

  [[nodiscard]] const std::vector<std::string>& names() const& noexcept { return names_; }
  [[nodiscard]] std::vector<std::string> names() const&& { return names(); }
  [[nodiscard]] std::int64_t rows() const noexcept { return rows_; }
  /// Returns the counts, indexed by [true class][predicted class].
  [[nodiscard]] std::vector<std::vector<std::int64_t>> counts() const;
  /// Returns whether the rows have weights.
  [[nodiscard]] bool weighted() const noexcept { return weighted_; }
  /// Returns the sums of the rows' weights, indexed by [true class][predicted class].
  [[nodiscard]] std::vector<std::vector<double>> weighted_counts() const;
  /// Returns the fraction of rows that were predicted correctly.
  [[nodiscard]] double accuracy() const;
  /// Returns for each class the fraction of its predictions that are correct, or 0 if it is never
  /// predicted.
  [[nodiscard]] std::vector<double> precision() const;
  /// Returns for each class the fraction of its rows that are predicted correctly, or 0 if it has
  /// no rows.
  [[nodiscard]] std::vector<double> recall() const;
  /// Returns the most frequently confused pairs of classes, the most frequent first.
  [[nodiscard]] std::vector<Confusion> most_confused(std::int64_t count = 10) const;

  /// Returns the matrix as text of at most 80 columns.
  [[nodiscard]] std::string text() const;
  /// Returns the matrix as an SVG image.
  [[nodiscard]] std::string svg() const;
  /// Writes the matrix as an SVG file.
  void view(const std::string& path) const;

 private:
  friend struct ResultFields;  // for Python's pickles
  [[nodiscard]] std::vector<double> sums(bool of_truth) const;
  [[nodiscard]] std::vector<double> shares_of(const std::vector<double>& wholes) const;
  [[nodiscard]] std::string table(bool numbered) const;
  [[nodiscard]] std::string pairs() const;

  std::vector<std::string> names_;
  std::vector<Confusion> cells_;  // the nonzero cells, by true and then predicted class
  std::vector<double> weights_;   // the total weight of each cell
  std::int64_t rows_ = 0;
  bool weighted_ = false;
};

/// Compares a prediction with the true class numbers or rows of probabilities. Classes without
/// names are shown by number. Throws `InvalidArgument` (`shape_mismatch`) if the numbers of rows
/// differ. (B, T) class numbers count as B·T rows, and those equal to `ignore_index` are left out.
///
/// @code
///   std::cout << confusion_matrix(trainer.predict(model, check), check).text();
/// @endcode
[[nodiscard]] SPIRALTORCH_API ConfusionMatrix confusion_matrix(const Prediction& prediction,
                                                               const Tensor& targets,
                                                               std::int64_t ignore_index = -100);
/// Compares a prediction with the targets of a loader's epoch 0, the epoch that `predict` reads.
/// The classes of a table's loader are matched by name.
[[nodiscard]] SPIRALTORCH_API ConfusionMatrix confusion_matrix(const Prediction& prediction,
                                                               const DataLoader& targets,
                                                               std::int64_t ignore_index = -100);
/// Compares a prediction with the true class names. Throws `InvalidArgument` if a name is not among
/// the prediction's classes.
[[nodiscard]] SPIRALTORCH_API ConfusionMatrix confusion_matrix(const Prediction& prediction,
                                                               List<std::string> targets);

}  // namespace spiraltorch
