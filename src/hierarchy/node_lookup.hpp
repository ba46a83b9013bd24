#pragma once

// Finds nodes by label and by path, and names them for people.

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
/// "Laptops (7)", or the name alone if it is the label.
[[nodiscard]] std::string label_and_name(const std::string& label, const std::string& name);
[[nodiscard]] std::string label_and_name(const Hierarchy& hierarchy, std::int32_t node);
/// `path_text` for lists of many nodes: a path of more than 100 levels begins with "…".
[[nodiscard]] std::string listed_path(const Hierarchy& hierarchy, std::int32_t node);
/// "Electronics > Laptops (7)"
[[nodiscard]] std::string path_and_name(const Hierarchy& hierarchy, std::int32_t node);
/// The ids and paths of the first few nodes, for the error about an ambiguous name.
[[nodiscard]] std::string listed_candidates(const Hierarchy& hierarchy, const NodeIds& nodes);
[[nodiscard]] std::vector<std::string> names_at(const Hierarchy& hierarchy,
                                                List<std::int32_t> nodes);

/// The distinct short labels and synonyms, in Unicode's form C, and the nodes of each.
struct LabelIndex {
  explicit LabelIndex(const Hierarchy& hierarchy);

  NameTable labels, synonyms;
  NodeIds label_of;               ///< by node
  NodeRows nodes, synonym_nodes;  ///< by label, and by synonym
  NodeRows synonyms_of;           ///< by node
  std::vector<bool> has_twin;     ///< by node: whether a sibling has the same label
  std::size_t most_parts = 1;     ///< into which '>' splits a name, label or synonym
  /// By node: whether its path is known to resolve to it.
  mutable std::vector<std::atomic<bool>> is_path_checked;
};

[[nodiscard]] const LabelIndex& labels_of(const Hierarchy& hierarchy);
/// See `HierarchyParts::has_id`.
[[nodiscard]] bool has_id(const Hierarchy& hierarchy, std::int32_t node);
/// For callers that need one node: the one with this id, else all that `Hierarchy::resolve` finds,
/// else those at a path with these separators. Several mean that the text is ambiguous.
[[nodiscard]] NodeIds nodes_meant(const Hierarchy& hierarchy, std::string_view text,
                                  List<std::string_view> separators = {});
/// The same for a path that is given as its steps.
[[nodiscard]] NodeIds nodes_at_path(const Hierarchy& hierarchy, List<std::string_view> steps);
/// For each node of `newer` its index in `older`, or -1. `renames` also matches nodes without ids
/// whose label changed, by their children.
[[nodiscard]] NodeIds match_nodes(const Hierarchy& older, const Hierarchy& newer, bool renames);

/// The synonyms and related synonyms, sorted by node.
struct OtherTexts {
  using Text = std::pair<std::int32_t, std::string_view>;
  std::vector<Text> aliases, related;
};

/// What a hierarchy computes on first use.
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
