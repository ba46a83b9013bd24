// A module's outputs, read as classes, probabilities or regression values.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/tensor/tensor.hpp"
#include "spiraltorch/train/epoch_source.hpp"
#include "spiraltorch/train/scores.hpp"

namespace spiraltorch {

/// A candidate class for a row, with its probability.
struct Choice {
  std::int64_t class_number = 0;
  std::string label{};  ///< its name, or its number where there are no names
  double probability = 0.0;
};

/// A module's predictions for some rows. Classification has a column for each class, or one column
/// for two named classes. One column without names is a regression. Methods throw `Unsupported` if
/// they do not apply to these outputs, and `InvalidArgument` (`non_finite`) if an output that they
/// need is not finite. Outputs of more axes have a row for each token or pixel, and lists have
/// these rows in order.
///
/// @code
///   const Prediction p = predict(model, rows);
///   p.labels();           // {"setosa", "virginica", …}
///   p.top(2)[0];          // the two likeliest classes of the first row
/// @endcode
class SPIRALTORCH_API Prediction {
 public:
  /// Wraps a module's outputs, with the class names if they are known. Throws `InvalidArgument`
  /// (`shape_mismatch`) if there is a single name, or if there is neither a column for each class
  /// nor one column for two classes.
  explicit Prediction(const Tensor& outputs, std::vector<std::string> names = {},
                      Scores scores = Scores::unstated);

  /// Returns the module's raw outputs, on the CPU.
  [[nodiscard]] const Tensor& outputs() const noexcept SPIRALTORCH_BOUND { return outputs_; }
  [[nodiscard]] std::int64_t rows() const noexcept { return outputs_.rows(); }
  /// Returns the names of the classes; empty if they are not known.
  [[nodiscard]] const std::vector<std::string>& names() const& noexcept { return names_; }
  [[nodiscard]] std::vector<std::string> names() const&& { return names(); }

  /// Returns the index of each row's most likely class. Ties go to the first.
  [[nodiscard]] std::vector<std::int64_t> classes() const;
  /// Returns the name of each row's most likely class. Throws `Unsupported` if the classes have no
  /// names.
  [[nodiscard]] std::vector<std::string> labels() const;
  /// Returns the probabilities, with a column for each class. Logits are converted by a softmax,
  /// and independent logits by a sigmoid.
  [[nodiscard]] Tensor probabilities() const;
  /// Returns the `count` most likely classes of each row, the most likely first; all if there are
  /// fewer.
  [[nodiscard]] std::vector<std::vector<Choice>> top(std::int64_t count = 3) const;
  /// Returns the predicted value of a regression for each row. If the classes' names are integers,
  /// it returns those of the predicted classes, and for "true" and "false" 1 and 0.
  [[nodiscard]] std::vector<double> values() const;

  /// Returns the first rows as a table.
  [[nodiscard]] std::string repr() const;

 private:
  friend struct ResultFields;  // for Python's pickles
  [[nodiscard]] std::int64_t count_classes(std::string_view op) const;
  [[nodiscard]] std::vector<double> shares(std::int64_t row) const;
  [[nodiscard]] std::string label_of(std::int64_t number) const;

  Tensor outputs_;
  std::vector<std::string> names_;
  Scores scores_;
};

/// Predicts for each sample along the first axis, in evaluation mode and without gradients. It
/// needs no trainer. Class names come from the module's metadata "classes", a JSON list.
/// `scores_of` says what the outputs are. Throws `InvalidArgument` (`empty_input`) if there is no
/// row. A vector is one row, unless the first layer with weights has a single input.
[[nodiscard]] SPIRALTORCH_API Prediction predict(const nn::ModulePtr& module, const Tensor& rows);
/// Predicts for the inputs of batches (a loader's epoch 0); targets are ignored.
[[nodiscard]] SPIRALTORCH_API Prediction predict(const nn::ModulePtr& module,
                                                 const EpochSource& batches);

}  // namespace spiraltorch
