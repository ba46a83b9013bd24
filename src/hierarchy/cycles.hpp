#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "hierarchy/ancestors.hpp"

/// Merges the nodes of a hierarchy that share a row of an embedding, as collapsed cycles do. The
/// source also implements `Hierarchy::without_cycles`, which merges strongly connected components
/// or drops back edges.
namespace spiraltorch {

/// Returns, for each node, the lowest id in its strongly connected component.
[[nodiscard]] std::vector<std::int32_t> strong_components(const NodeRows& parents);

/// Whether two of a hierarchy's nodes have the same row of an embedding.
[[nodiscard]] bool shares_rows(const std::vector<std::int64_t>& rows);

/// Merges the nodes that share an embedding row into one node, which gets the row's name.
[[nodiscard]] Hierarchy joined_by(const Hierarchy& hierarchy, const std::vector<std::int64_t>& rows,
                                  const std::vector<std::string>& names);

}  // namespace spiraltorch
