#pragma once

#include <string_view>

#include "hierarchy/hierarchy_builder.hpp"
#include "io/graph/graph_table.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

/// Builds a hierarchy from a format with explicit nodes and edges, such as an ontology, an outline
/// or DOT. It selects the relations, orients the edges from child to parent, and names the nodes.
namespace spiraltorch::read {

/// Reads all records. The report describes the reading, e.g. "an ontology, relation is_a".
[[nodiscard]] HierarchyBuilder read_graph_rows(std::string_view op, io::GraphTable& table,
                                               const ReadOptions& options);

}  // namespace spiraltorch::read
