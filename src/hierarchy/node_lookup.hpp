#pragma once

// Finds nodes by label and by path, and names them for people.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "hierarchy/name_table.hpp"
#include "hierarchy/node_graph.hpp"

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
[[nodiscard]] std::vector<std::string> names_at(const Hierarchy& hierarchy,
                                                List<std::int32_t> nodes);

/// The distinct short labels, in Unicode's form C, and the nodes of each.
struct LabelIndex {
  explicit LabelIndex(const Hierarchy& hierarchy);

  NameTable labels;
  NodeIds label_of;            ///< by node
  NodeRows nodes;              ///< by label
  std::size_t most_parts = 1;  ///< into which '>' splits a label
};

[[nodiscard]] const LabelIndex& labels_of(const Hierarchy& hierarchy);
/// All nodes that a name, label, synonym or path may mean.
[[nodiscard]] NodeIds nodes_called(const Hierarchy& hierarchy, std::string_view name);
/// For each node of `newer` its index in `older`, or -1. `renames` also matches nodes without ids
/// whose label changed, by their children.
[[nodiscard]] NodeIds match_nodes(const Hierarchy& older, const Hierarchy& newer, bool renames);

/// What a hierarchy computes on first use.
struct HierarchyCache {
  Lazy<NodeGraph> graph;
  Lazy<LabelIndex> labels;

  [[nodiscard]] static HierarchyCache& of(const Hierarchy& hierarchy) {
    static auto* const moved_from = new HierarchyCache;
    return hierarchy.cache_ ? *hierarchy.cache_ : *moved_from;
  }
};

}  // namespace spiraltorch
