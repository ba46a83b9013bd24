// Hierarchical text classification: the classifier and its predictions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/classify/options.hpp"
#include "spiraltorch/classify/report.hpp"
#include "spiraltorch/classify/texts.hpp"

namespace spiraltorch {

namespace classify {
struct Model;
struct Answers;
}  // namespace classify

/// The predicted category path of a text.
struct SPIRALTORCH_API PathAnswer {
  /// The predicted nodes from the top level down; empty if no level reaches the threshold.
  std::vector<std::string> path{};
  std::vector<double> confidences{};  ///< for each level, the probability of its subtree
  /// The confidence of the class if `complete`, and otherwise of the path's last level; 0 if the
  /// path is empty.
  double confidence = 0.0;
  bool complete = false;  ///< whether the path names a class, and the threshold did not shorten it
  /// The labels of the path's nodes. A node without a label is given by its id.
  std::vector<std::string> labels{};
  /// False if too few texts were held out. The confidences are then useful only for ranking.
  bool calibrated = true;

  /// Returns the text that `operator<<` prints.
  [[nodiscard]] std::string repr() const;
};

/// The predictions for many texts.
class SPIRALTORCH_API PathAnswers {
 public:
  /// Returns the number of texts.
  [[nodiscard]] std::int64_t size() const noexcept;
  /// Returns a text's prediction. Throws `OutOfRange` if there is no such row.
  [[nodiscard]] PathAnswer operator[](std::int64_t row) const;
  /// Returns for each text an id of its predicted path. Equal paths have equal ids, and the empty
  /// path has 0.
  [[nodiscard]] std::vector<std::int64_t> nodes() const;
  /// Returns for each text its prediction's `confidence`.
  [[nodiscard]] std::vector<double> confidences() const;
  /// Returns a row for each text, with the columns that `PathClassifier::label_file` adds.
  [[nodiscard]] ResultTable table() const;
  /// Returns the predictions as JSON, without the classifier.
  [[nodiscard]] std::string json() const;
  /// Reads what `json` returned. Throws `InvalidArgument` if the text is anything else.
  [[nodiscard]] static PathAnswers from_json(std::string_view json);
  /// Returns the text that `operator<<` prints.
  [[nodiscard]] std::string repr() const;

 private:
  friend class PathClassifier;
  PathAnswers() = default;
  std::shared_ptr<const classify::Answers> all_;
};

/// A hierarchical text classifier: trains on labelled texts, and predicts a path and a
/// confidence for each level. Results are bit-identical for any number of threads. Copies are
/// cheap, and many threads may query at once.
///
/// @code
///   PathClassifier classifier;
///   classifier.fit({"claw hammer", "green tea"}, {"Tools > Hammers", "Food > Tea"});
///   const PathAnswer answer = classifier.predict("black tea", {.threshold = 0.6});
/// @endcode
class SPIRALTORCH_API PathClassifier {
 public:
  explicit PathClassifier(PathClassifierOptions options = {});

  /// Trains, and reports the scores on held-out texts. A label is given as the names of its levels,
  /// or as one string with separators. If training fails or is interrupted, the classifier is
  /// unchanged.
  PathReport fit(const TextRows& texts, const TextRows& labels, const PathFitOptions& options = {});
  /// Trains from a table with a header, which may be larger than memory.
  PathReport fit_file(const std::string& path, const PathColumns& columns,
                      const PathFitOptions& options = {});

  /// Predicts the path of the most likely class, down to the last level whose confidence reaches
  /// the threshold.
  [[nodiscard]] PathAnswer predict(const TextRow& text, const PathQuestion& question = {}) const;
  /// Predicts for many texts in parallel.
  [[nodiscard]] PathAnswers predict_many(const TextRows& texts,
                                         const PathQuestion& question = {}) const;
  /// Predicts the labels of each text with a multi-label classifier. Returns up to 32 classes whose
  /// confidence reaches `question.threshold`, which defaults to `threshold()`. No predicted class
  /// is an ancestor of another.
  [[nodiscard]] std::vector<std::vector<PathAnswer>> predict_labels(
      const TextRows& texts, const PathQuestion& question = {}) const;
  /// Returns a row for each text with the confidence of each of `classes()`. With several labels
  /// per text (`multilabel`), the column of an inner class includes its descendants.
  [[nodiscard]] Tensor predict_proba(const TextRows& texts,
                                     const std::optional<Tensor>& features = {}) const;
  /// Returns the k most likely classes, the best first.
  [[nodiscard]] std::vector<PathAnswer> top(const TextRow& text, std::int64_t k = 5,
                                            const std::optional<Tensor>& features = {}) const;
  /// Returns the most influential words, strongest first, each with the drop in the best class's
  /// confidence when the word is removed. The first 256 distinct words are tried.
  [[nodiscard]] std::vector<std::pair<std::string, double>> why(
      const TextRow& text, const std::optional<Tensor>& features = {}) const;
  /// Compares predictions with labels.
  [[nodiscard]] PathReport evaluate(const TextRows& texts, const TextRows& labels,
                                    const std::optional<Tensor>& features = {},
                                    std::int64_t suspects = 20) const;
  /// Evaluates on a table. By default it reads the columns that were used in training.
  [[nodiscard]] PathReport evaluate_file(const std::string& path, const PathColumns& columns = {},
                                         std::int64_t suspects = 20) const;
  /// Reads the text columns of a table, or the lines of a file.
  [[nodiscard]] static TextRows read_texts(const std::string& path, const PathColumns& columns);
  /// Copies a table of any size to `out` as CSV (or TSV, by the extension), and adds columns for
  /// the predictions. Returns the number of rows.
  std::int64_t label_file(const std::string& path, const std::string& out,
                          const PathLabelOptions& options = {}) const;
  /// Labels a table, and passes the CSV to a function in chunks.
  std::int64_t label_file(const std::string& path, const std::function<void(std::string_view)>& put,
                          const PathLabelOptions& options = {}) const;

  /// Returns whether the classifier is trained.
  [[nodiscard]] bool is_fitted() const noexcept { return model_ != nullptr; }
  /// Returns the options that the classifier was constructed with.
  [[nodiscard]] PathClassifierOptions options() const { return options_; }
  /// Sets the option `reject_off_topic`, which needs no new training.
  void set_reject_off_topic(bool reject);
  /// Returns the paths of all classes.
  [[nodiscard]] std::vector<std::vector<std::string>> classes() const;
  /// Returns the hierarchy of the last training, if any.
  [[nodiscard]] std::optional<Hierarchy> hierarchy() const;
  /// Returns the columns that the classifier was trained on, if they had names.
  [[nodiscard]] PathColumnNames column_names() const;
  /// Returns the calibration temperature that divides the scores, fitted to the held-out texts.
  [[nodiscard]] double temperature() const;
  /// Returns whether the confidences are calibrated. That needs enough held-out texts, and at most
  /// a tenth of the texts alone in their class.
  [[nodiscard]] bool is_calibrated() const noexcept;
  /// Returns the confidence threshold of a multi-label classifier, or nullopt for other
  /// classifiers.
  [[nodiscard]] std::optional<double> threshold() const noexcept;
  /// Returns the text that `operator<<` prints.
  [[nodiscard]] std::string repr() const;

  /// Saves the classifier as safetensors, with vectors in half precision. The loaded classifier
  /// gives bit-identical results.
  void save(const std::string& path) const;
  /// Loads a classifier. With `mmap` the file is memory-mapped, so that processes share the
  /// vectors. The file may then be replaced (`save`, `mv`), but overwriting it in place (`cp`) can
  /// crash the process. If no encoder is given, the one that the file records is opened. A
  /// different encoder is refused.
  [[nodiscard]] static PathClassifier load(const std::string& path, bool mmap = false,
                                           std::optional<SentenceEncoder> encoder = {});
  /// Returns the contents of the file that `save` writes. An untrained classifier stores only its
  /// options.
  [[nodiscard]] std::vector<std::byte> to_bytes() const;
  /// Reads what `to_bytes` returned.
  [[nodiscard]] static PathClassifier from_bytes(std::span<const std::byte> bytes);

 private:
  [[nodiscard]] const classify::Model& model(const char* op) const;

  PathClassifierOptions options_;
  std::shared_ptr<const classify::Model> model_;
};

}  // namespace spiraltorch
