#pragma once

// Finds nodes by label and by path, and formats their names for display.

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "hierarchy/name_table.hpp"
#include "hierarchy/node_graph.hpp"
#include "hierarchy/word_index.hpp"

namespace spiraltorch {

/// A node's label without its parent's path: "Audio" for "Electronics > Audio".
[[nodiscard]] std::string_view short_label(const Hierarchy& hierarchy, std::int32_t node);
/// Returns a text such as "Laptops (7)", or only the name if it equals the label.
[[nodiscard]] std::string label_and_name(const std::string& label, const std::string& name);
[[nodiscard]] std::string label_and_name(const Hierarchy& hierarchy, std::int32_t node);
/// `path_text` for lists of many nodes: a path of more than 100 levels begins with "…".
[[nodiscard]] std::string listed_path(const Hierarchy& hierarchy, std::int32_t node);
/// Returns a node's path and name, such as "Electronics > Laptops (7)".
[[nodiscard]] std::string path_and_name(const Hierarchy& hierarchy, std::int32_t node);
/// The ids and paths of the first few nodes, for the error about an ambiguous name.
[[nodiscard]] std::string listed_candidates(const Hierarchy& hierarchy, const NodeIds& nodes);
[[nodiscard]] std::vector<std::string> names_at(const Hierarchy& hierarchy,
                                                List<std::int32_t> nodes);

/// The distinct short labels and synonyms, in Unicode NFC, and the nodes that have each.
struct LabelIndex {
  explicit LabelIndex(const Hierarchy& hierarchy);

  NameTable labels, synonyms;
  NodeIds label_of;               ///< by node
  NodeRows nodes, synonym_nodes;  ///< by label, and by synonym
  NodeRows synonyms_of;           ///< by node
  std::vector<bool> has_twin;     ///< by node: whether a sibling has the same label
  std::size_t most_parts = 1;     ///< the most parts into which '>' splits a name, label or synonym
  /// By node: whether its path is known to resolve to it.
  mutable std::vector<std::atomic<bool>> is_path_checked;
};

[[nodiscard]] const LabelIndex& labels_of(const Hierarchy& hierarchy);
/// See `HierarchyParts::has_id`.
[[nodiscard]] bool has_id(const Hierarchy& hierarchy, std::int32_t node);
/// Resolves a text for callers that need one node. Returns the node with this id, else all that
/// `Hierarchy::resolve` finds, else the nodes at a path with these separators. Several results mean
/// that the text is ambiguous.
[[nodiscard]] NodeIds nodes_meant(const Hierarchy& hierarchy, std::string_view text,
                                  List<std::string_view> separators = {});
/// Like `nodes_meant`, for a path that is already split into steps.
[[nodiscard]] NodeIds nodes_at_path(const Hierarchy& hierarchy, List<std::string_view> steps);
/// Returns the index in `older` of each node of `newer`, or -1. With `renames`, nodes without ids
/// whose label changed are also matched, by their children.
[[nodiscard]] NodeIds match_nodes(const Hierarchy& older, const Hierarchy& newer, bool renames);

/// The synonyms and related synonyms, sorted by node.
struct OtherTexts {
  using Text = std::pair<std::int32_t, std::string_view>;
  std::vector<Text> aliases, related;
};

/// The data that a hierarchy computes on first use and caches.
struct HierarchyCache {
  Lazy<NodeGraph> graph;
  Lazy<LabelIndex> labels;
  Lazy<WordIndex> words;
  Lazy<OtherTexts> other_texts;

  [[nodiscard]] static HierarchyCache& of(const Hierarchy& hierarchy) {
    static auto* const moved_from = new HierarchyCache;
    return hierarchy.cache_ ? *hierarchy.cache_ : *moved_from;
  }
};

}  // namespace spiraltorch
