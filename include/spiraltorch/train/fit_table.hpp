// Training and testing a model on a raw table in one call.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/data/table.hpp"
#include "spiraltorch/train/confusion.hpp"
#include "spiraltorch/train/fit.hpp"
#include "spiraltorch/train/stats.hpp"
#include "spiraltorch/train/table_model.hpp"

namespace spiraltorch {

/// How `fit_table` trains and tests.
struct FitTableOptions {
  double holdout = 0.2;  ///< fraction of the rows held out for the test
  /// Explicit test rows, as indices among the rows that have a target. If empty, `holdout` applies.
  std::vector<std::int64_t> test_rows{};
  TableModelOptions model{};  ///< the layers of the model
  /// The number of epochs. The default gives 2,000 steps, but is between 10 and 200.
  std::optional<std::int64_t> epochs{};
  std::optional<std::int64_t> batch_size{};  ///< by default it grows with the rows
  double lr = 0.01;                          ///< Adam's learning rate
  /// The L2 penalty: scikit-learn's 1/C of a logistic regression, and alpha of a ridge regression.
  double penalty = 1.0;
  bool balanced = false;   ///< weights each class equally, whatever its size
  std::uint64_t seed = 0;  ///< for the split, the shuffling and the initial weights
  Progress progress{};     ///< such as standard_progress(); silent if empty
};

/// The training history and test scores of a table's model.
struct SPIRALTORCH_API TableReport {
  std::string table{};  ///< a description of the inferred column types
  std::int64_t trained = 0;
  std::int64_t tested = 0;
  /// The scores on the held-out rows. For classes: "accuracy", "balanced_accuracy", "f1",
  /// "log_loss"; for numbers: "r2", "mean_absolute_error", "root_mean_squared_error".
  MetricValues metrics{};
  /// The accuracy of always predicting the most frequent test class, by weight if rows have
  /// weights.
  std::optional<double> baseline{};
  std::optional<ConfusionMatrix> confusion{};
  History history{};
  double seconds = 0.0;
  /// The column of the sample weights that `metrics`, `baseline` and `confusion` use.
  std::optional<std::string> weight{};
  /// With two classes, the class that "f1" refers to. With more, "f1" is the macro average.
  std::optional<std::string> positive_class{};
  /// Classes without a test row of positive weight. The metrics do not measure their recall.
  std::vector<std::string> untested_classes{};
  /// Classes without a training row of positive weight.
  std::vector<std::string> untrained_classes{};

  /// Returns a score by name. Throws `OutOfRange` if there is none.
  [[nodiscard]] double metric(const std::string& name) const;
  /// Returns the report as readable text.
  [[nodiscard]] std::string text() const;
};

/// The result of `fit_table`: a model and its report.
struct SPIRALTORCH_API TableFit {
  std::shared_ptr<TableModel> model;
  TableReport report;
  /// Returns the scores in two lines.
  [[nodiscard]] std::string repr() const;
};

/// Holds out test rows, fits the encoding and the model to the others, and reports the test scores.
/// Equal seeds give equal models, whatever other threads do. An option without effect gives a
/// warning. Throws `InvalidArgument` if an option is invalid, and otherwise as `from_table` does.
///
/// @code
///   const TableFit fit = fit_table("penguins.csv", "species");
///   std::cout << fit.report.text();
///   fit.model->save("penguins.model");
/// @endcode
[[nodiscard]] SPIRALTORCH_API TableFit fit_table(const dataset::Table& table,
                                                 const FitTableOptions& options = {});
[[nodiscard]] SPIRALTORCH_API TableFit fit_table(const std::string& path,
                                                 const dataset::Column& target,
                                                 const FitTableOptions& options = {},
                                                 const dataset::TableChoices& choices = {});

}  // namespace spiraltorch
