#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/strings.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

// The tree of labels, and the rows that score it.
namespace spiraltorch::classify {

using Node = std::uint32_t;
/// The virtual root above the first level, whose path is empty.
inline constexpr Node kTop = 0;
inline constexpr std::uint32_t kDeepest = 255;

/// Maps a node's name to its label, for the nodes that have one.
using NodeLabels = std::map<std::string, std::string>;

/// Returns the path with each name replaced by its label, where there is one.
[[nodiscard]] std::vector<std::string> labelled_path(const NodeLabels& labels,
                                                     std::vector<std::string> path);
/// Formats a node for messages: label and name, as in "Saws (2)", or the name alone.
[[nodiscard]] std::string shown_node(const NodeLabels& labels, const std::string& name);

/// Whether a cell has a comma, and is not written as a list.
[[nodiscard]] bool has_plain_comma(std::string_view cell);

/// The tree of classes. Nodes keep their indices while it grows, and parents come first.
struct LabelTree {
  std::vector<std::string> names{""};
  std::vector<Node> parents{kTop};
  std::vector<std::uint32_t> depths{0};
  std::vector<std::uint8_t> is_class{0};  ///< kTop is the hidden class of texts without labels
  bool by_name = false;                   ///< built from a Hierarchy, so a name identifies a node
  NodeLabels labels{};                    ///< the labels of the source hierarchy
  /// The source hierarchy, in which labels are resolved. Files of earlier releases lack it.
  std::optional<Hierarchy> hierarchy{};

  [[nodiscard]] std::size_t size() const { return parents.size(); }
  [[nodiscard]] std::size_t classes() const;
  [[nodiscard]] bool has_class(Node node) const { return node < size() && is_class[node] != 0; }
  [[nodiscard]] std::vector<std::string> path(Node node) const;
  /// Formats a node's path of names or labels as a cell that is read back as the same node.
  [[nodiscard]] std::string path_text(Node node, std::string_view separator, bool labelled) const;
  /// Returns the lowest common ancestor.
  [[nodiscard]] Node common(Node a, Node b) const;
};

/// Finds the nodes of labels, and adds those that the tree lacks.
class LabelReader {
 public:
  LabelReader(const char* op, LabelTree& tree, std::string separator);
  /// Adds the hierarchy's nodes, and returns the leaves with their display names.
  std::vector<std::pair<Node, std::string>> add(const Hierarchy& hierarchy);
  /// Returns for each node of a tree that was built from a hierarchy whether this version has it.
  [[nodiscard]] std::vector<bool> nodes_in(const Hierarchy& hierarchy);
  /// Returns the nodes that have children in the hierarchy, adding those that `add` left out.
  [[nodiscard]] std::vector<Node> inner_nodes(const Hierarchy& hierarchy);
  /// Returns the node of a label, skipping empty levels. A label without levels gives kTop.
  [[nodiscard]] Node node_of(std::span<const std::string_view> cells, std::int64_t row);
  /// Returns the nodes of cells that each hold a label or a list of labels, omitting ancestors of
  /// other returned nodes. `between` separates a cell's labels; if empty, ';' or '|' does.
  [[nodiscard]] std::vector<Node> nodes_of(std::span<const std::string_view> cells,
                                           std::string_view between, std::int64_t row);
  /// Warns of labels that are spelled in two ways, of paths that were not split, of ids that may
  /// have been meant as labels, and of classes that the hierarchy of an update labels
  /// differently.
  void warn_of_labels() const;

 private:
  const std::string& key_of(Node parent, std::string_view name);
  Node child(Node parent, std::string_view name);
  Node tree_node(std::int32_t node);
  Node named(std::string_view cell, std::int64_t row);
  Node resolved(std::string_view cell, std::int64_t row);
  Node descend(Node parent, std::string_view level);
  void index_nodes();
  void follow_derived_names(const Hierarchy& given);
  void warn_of_changed_classes() const;

  const char* op_;
  LabelTree& tree_;
  std::string separator_, key_;
  std::vector<std::string_view> levels_;
  std::unordered_map<std::string, Node> nodes_;
  std::unordered_map<std::string, Node> resolved_;  // keyed by the label as written
  // Examples for a warning: a cell that is both an id and a label, and a cell that is only a label.
  std::string id_and_label_, label_alone_;
  std::vector<std::string> relabelled_;  // classes that an update's hierarchy relabels
};

/// Maps the rows of the output layer to classes. The flat head has a row for each class, ordered so
/// that a subtree's rows are adjacent. The tree head (hierarchical softmax) has one row for each
/// branch of each node.
struct Head {
  struct Choice {
    Node node;
    bool stays;  ///< the row scores the node's own class, not its subtree
  };
  struct Range {
    std::uint32_t begin = 0, size = 0;
  };
  static constexpr std::uint32_t kNoRow = 0xFFFFFFFFU;

  Head() = default;
  Head(const LabelTree& tree, bool is_flat);
  [[nodiscard]] std::uint32_t row_of(Choice choice) const {
    return (choice.stays ? stay_rows : way_rows)[choice.node];
  }

  bool flat = true;
  std::vector<Choice> choices;
  std::vector<Range> below;  ///< by node; the tree head has none for a leaf
  /// By node: the row of the node's own class, and the row of the branch that leads to the node.
  std::vector<std::uint32_t> stay_rows, way_rows;
  std::size_t widest = 0;  ///< the largest range in `below`
};

/// Calls `f(range, row)` for each softmax on the path to a class, deepest first. The flat head has
/// only one.
template <class F>
void each_fork(const LabelTree& tree, const Head& head, Node node, F&& f) {
  if (head.flat) return f(head.below[kTop], head.stay_rows[node]);
  if (head.below[node].size > 1) f(head.below[node], head.stay_rows[node]);
  for (; node != kTop; node = tree.parents[node]) {
    const Head::Range range = head.below[tree.parents[node]];
    if (range.size > 1) f(range, head.way_rows[node]);
  }
}

}  // namespace spiraltorch::classify
