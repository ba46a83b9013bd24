// Predictions that outlive their model, and their rows in data frames and labelled files.
#pragma once

#include "classify/scorer.hpp"
#include "spiraltorch/classify/classifier.hpp"

namespace spiraltorch::classify {

struct Answers {
  /// The ids and the labels along a node's path, as lists and as cells.
  struct Path {
    std::vector<std::string> ids, labels;
    std::string id_text, label_text;
  };

  /// Copies the model's settings. Paths and predictions are added afterwards.
  [[nodiscard]] static Answers of(const Model& model, const PathClassifierOptions& options);
  void add_path(const LabelTree& tree, Node node, std::string_view separator);

  /// Returns the table's columns. Here and in the rows, `further` columns follow the levels.
  [[nodiscard]] std::vector<ResultTable::Column> columns(List<ResultTable::Column> further) const;
  void visit_row(const NodeScore& best, List<Node> chosen, List<ResultTable::Cell> further,
                 const ResultTable::Visitor& visit) const;

  std::size_t depth;  ///< the depth of the model's deepest class
  bool has_labels, multilabel, calibrated;
  std::string label_separator;
  std::unordered_map<Node, Path> paths{};
  std::vector<NodeScore> predictions{};
  std::vector<std::vector<Node>> label_sets{};  ///< one for each prediction, if `multilabel`
};

/// Returns the nodes of `chosen_labels` for an item, or none for a single-label model.
[[nodiscard]] std::vector<Node> label_set(const Model& model, Scorer& scorer, std::size_t item,
                                          std::optional<double> threshold);

}  // namespace spiraltorch::classify
