// The built-in metrics, custom metrics from functions, and class weights.
#pragma once

#include <concepts>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/data/data_loader.hpp"
#include "spiraltorch/tensor/tensor.hpp"
#include "spiraltorch/train/metric.hpp"
#include "spiraltorch/train/scores.hpp"

namespace spiraltorch {

/// Creates a built-in metric by name. All of them weight rows by the batch's `weight`, if it has
/// one.
///
/// For classification: "accuracy"; "balanced_accuracy", the mean recall of the classes that occur;
/// "precision", "recall" and "f1", of class 1 if there are two classes, and otherwise the macro
/// average over the classes that occur in targets or predictions; "auc", the area under the ROC
/// curve over all rows (it stores 8 bytes per row and class), which is the one-vs-rest mean for
/// more than two classes; and "log_loss", as CrossEntropy computes it. A prediction has a column of
/// scores for each class, and the largest score wins (the first, on a tie). It may instead have one
/// column of logits, where >= 0 means class 1. `scores` says if predictions are probabilities
/// instead; a trainer knows that from the module and the loss. Targets are class numbers, or rows
/// of probabilities, each with sum 1 ± 10⁻⁴.
///
/// For regression: "mean_absolute_error", "root_mean_squared_error", and "r2", which is averaged
/// over the columns.
///
/// Throws `InvalidArgument` if the name is unknown. The metric throws `InvalidArgument` if targets
/// are not classes, shapes differ, a prediction is not finite, or "auc" has seen only one class.
///
/// @code
///   const auto f1 = metric_named("f1");
///   f1->update(prediction, {input, target});
///   f1->value();
/// @endcode
[[nodiscard]] SPIRALTORCH_API std::unique_ptr<Metric> metric_named(
    std::string_view name, Scores scores = Scores::unstated);
/// Returns the names that `metric_named` accepts.
[[nodiscard]] SPIRALTORCH_API std::vector<std::string> metric_names();

/// A list of metrics, given by name or as objects: {"accuracy", metric_of("gap", gap)}.
class Metrics : public std::vector<std::shared_ptr<const Metric>> {
 public:
  /// One metric, from a name or a pointer.
  class Item : public std::shared_ptr<const Metric> {
   public:
    template <class Name>
      requires(std::convertible_to<Name, std::string_view> &&
               !std::convertible_to<Name, std::shared_ptr<const Metric>>)
    Item(const Name& name)  // NOLINT(google-explicit-constructor)
        : std::shared_ptr<const Metric>(metric_named(name)) {}
    template <class Pointer>
      requires(!std::derived_from<Pointer, Item> &&
               std::convertible_to<Pointer, std::shared_ptr<const Metric>>)
    Item(Pointer metric)  // NOLINT(google-explicit-constructor)
        : std::shared_ptr<const Metric>(std::move(metric)) {}
  };
  Metrics() = default;
  Metrics(std::initializer_list<Item> all)  // NOLINT(google-explicit-constructor)
      : std::vector<std::shared_ptr<const Metric>>(all.begin(), all.end()) {}
  // NOLINTNEXTLINE(google-explicit-constructor)
  Metrics(std::vector<std::shared_ptr<const Metric>> all)
      : std::vector<std::shared_ptr<const Metric>>(std::move(all)) {}
};

/// A function that computes a score from the predictions and targets of all rows. The metric stores
/// the rows until the score is needed, and ignores sample weights.
using Measure = std::function<double(const Tensor& prediction, const Tensor& target)>;
/// Creates a custom metric from a `Measure` function.
[[nodiscard]] SPIRALTORCH_API std::unique_ptr<Metric> metric_of(std::string name, Measure measure,
                                                                bool higher_is_better = true);

/// Returns balanced weights for `CrossEntropy`: n/(k·n_c) for each of k classes, where class c has
/// n_c of the n rows. A class without rows has weight 1; pass `classes` if the last classes may
/// have no rows. Targets may be (B, T) class numbers; `ignore_index` is not counted.
///
/// @code
///   const nn::CrossEntropy loss(class_weights(targets));
/// @endcode
[[nodiscard]] SPIRALTORCH_API std::vector<double> class_weights(
    const Tensor& targets, std::optional<std::int64_t> classes = {},
    std::int64_t ignore_index = -100);
/// Returns balanced weights for the targets of one pass over the loader. Throws `Unsupported` if it
/// has no length.
[[nodiscard]] SPIRALTORCH_API std::vector<double> class_weights(
    const DataLoader& loader, std::optional<std::int64_t> classes = {},
    std::int64_t ignore_index = -100);

}  // namespace spiraltorch
