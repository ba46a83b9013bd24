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
    double answered = 0.0;          ///< fraction of the texts that get a level or more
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
    std::int64_t row = 0;  ///< from 0, without a header
    std::string text{};    ///< the beginning of the text
    std::vector<std::string> label{}, answer{};
    double label_confidence = 0.0, confidence = 0.0;
  };
  /// A node with tested texts at or below it.
  struct Node {
    std::vector<std::string> path{};
    std::int64_t texts = 0;
    std::int64_t right = 0;  ///< how many of these were predicted at or below it
  };

  std::int64_t learnt = 0;   ///< the number of training texts; 0 from `evaluate`
  std::int64_t tested = 0;   ///< the number of evaluated texts; 0: there are no scores
  std::int64_t skipped = 0;  ///< rows without a label, or of weight 0
  std::int64_t classes = 0;
  std::optional<double> accuracy{};  ///< fraction of the texts whose whole path is correct
  std::optional<double> distance{};  ///< edges between prediction and label, on average
  /// The expected calibration error: the mean gap between confidence and accuracy over ten bins.
  std::optional<double> calibration_error{};
  std::vector<double> levels{};  ///< accuracy down to each level, of labels that reach it
  std::vector<Sure> sure{};
  std::vector<Confusion> confusions{};  ///< the ten most frequent
  std::vector<Suspect> suspects{};      ///< of training texts too; the most likely first
  std::vector<Node> nodes{};            ///< in pre-order: each before its descendants

  std::int64_t untested_classes = 0;  ///< of `classes`, those without a tested text
  /// Classes with one distinct text in this training, which is never held out.
  std::int64_t single_text_classes = 0;
  double single_text_share = 0.0;   ///< fraction of the training's texts in those classes
  std::int64_t from_names = 0;      ///< leaves trained on their names; not counted in `learnt`
  std::int64_t unknown_labels = 0;  ///< tested texts whose label is no class; they count as errors
  bool weighted_training = false;   ///< texts had unequal weights; the metrics are unweighted
  /// By id, the labels of the hierarchy's nodes. Paths consist of ids.
  std::map<std::string, std::string> labels{};
  static constexpr std::size_t kLargestK = 10;
  /// A multi-label classifier has these in place of the other scores. Element k − 1 is the fraction
  /// of the k best classes that are labels, and the fraction of all labels that are among them.
  std::vector<double> precision_at{}, recall_at{};
  std::optional<double> f1{};  ///< micro-averaged, of the labels that reach the threshold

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
