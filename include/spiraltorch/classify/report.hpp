// The evaluation report of the text classifier.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "spiraltorch/base/api.hpp"

namespace spiraltorch {

/// The scores of a PathClassifier on labelled texts. Every text counts once.
struct SPIRALTORCH_API PathReport {
  /// Coverage and accuracy of the predictions at one confidence threshold, `sure`.
  struct Sure {
    double sure = 0.0;
    double answered = 0.0;          ///< fraction of the texts that get at least one level
    double complete = 0.0;          ///< fraction that get a whole path
    std::optional<double> right{};  ///< fraction of the predictions that lie on the label's path
  };
  /// Two classes that are confused with each other.
  struct Confusion {
    std::vector<std::string> first{}, second{};
    std::int64_t texts = 0;
  };
  /// A label that is probably wrong.
  struct Suspect {
    std::int64_t row = 0;  ///< the row index, from 0, not counting the header
    std::string text{};    ///< the beginning of the text
    std::vector<std::string> label{}, answer{};
    double label_confidence = 0.0, confidence = 0.0;
  };
  /// A node with tested texts at or below it.
  struct Node {
    std::vector<std::string> path{};
    std::int64_t texts = 0;
    std::int64_t right = 0;  ///< how many of `texts` were predicted at or below the node
  };

  std::int64_t learnt = 0;   ///< the number of training texts; 0 from `evaluate`
  std::int64_t tested = 0;   ///< the number of evaluated texts; if 0, there are no scores
  std::int64_t skipped = 0;  ///< rows without a label, or of weight 0
  std::int64_t classes = 0;
  std::optional<double> accuracy{};  ///< fraction of the texts whose whole path is correct
  /// The mean number of edges between the prediction and the label.
  std::optional<double> distance{};
  /// The expected calibration error: the mean gap between confidence and accuracy over ten bins.
  std::optional<double> calibration_error{};
  /// The accuracy down to each level, among the labels that reach that level.
  std::vector<double> levels{};
  std::vector<Sure> sure{};
  std::vector<Confusion> confusions{};  ///< the ten most frequent confusions
  /// Suspected label errors, including those of training texts, the most likely first.
  std::vector<Suspect> suspects{};
  std::vector<Node> nodes{};  ///< in pre-order: each before its descendants

  std::int64_t untested_classes = 0;  ///< the number of classes without a tested text
  /// The number of classes with only one distinct text in this training. An update counts only
  /// new classes.
  std::int64_t single_text_classes = 0;
  double single_text_share = 0.0;  ///< the fraction of all texts so far that is in those classes
  std::int64_t from_names = 0;     ///< leaves trained on their names; not counted in `learnt`
  /// The number of tested texts whose label is not a class. They count as errors.
  std::int64_t unknown_labels = 0;
  /// Whether the training texts had unequal weights. The metrics are unweighted.
  bool weighted_training = false;
  /// The labels of the hierarchy's nodes, by id. The paths in the report consist of ids.
  std::map<std::string, std::string> labels{};
  static constexpr std::size_t kLargestK = 10;
  /// Precision and recall at k, which replace the other scores for a multi-label classifier.
  /// Element k − 1 is the fraction of the k best classes that are true labels (precision), and the
  /// fraction of all true labels that are among the k best classes (recall).
  std::vector<double> precision_at{}, recall_at{};
  std::optional<double> f1{};  ///< The micro-averaged F1 of the labels that reach the threshold.
  std::int64_t added_classes = 0;  ///< how many of `classes` an update has added

  /// Returns the report as readable text.
  [[nodiscard]] std::string text() const;
  /// Returns all members as a JSON object.
  [[nodiscard]] std::string json() const;
  /// Returns an SVG image of the tree, coloured by accuracy.
  [[nodiscard]] std::string svg() const;
  /// Writes `json()` if the path ends in ".json", `svg()` if it ends in ".svg", and else `text()`.
  void save(const std::string& path) const;
};

}  // namespace spiraltorch
