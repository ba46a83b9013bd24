#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/large_lists.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

namespace spiraltorch {

/// Lists of nodes, one a node, in compressed rows: node i's are ids[offsets[i]] up to
/// ids[offsets[i + 1]].
struct NodeRows {
  std::vector<std::int64_t> offsets;  ///< one more than nodes
  std::vector<std::int32_t> ids;

  [[nodiscard]] std::int64_t begin(std::int32_t node) const noexcept {
    return offsets[static_cast<std::size_t>(node)];
  }
  [[nodiscard]] std::int64_t size(std::int32_t node) const noexcept {
    return offsets[static_cast<std::size_t>(node) + 1] - begin(node);
  }
  [[nodiscard]] std::span<const std::int32_t> row(std::int32_t node) const noexcept {
    return {ids.data() + begin(node), static_cast<std::size_t>(size(node))};
  }
};

/// A stable counting sort of edges by one end.
template <class E>
[[nodiscard]] NodeRows rows_by(std::int64_t nodes, const std::vector<E>& edges,
                               std::int32_t E::*key, std::int32_t E::*value) {
  check_interrupt();
  NodeRows out{large_list<std::int64_t>(static_cast<std::size_t>(nodes) + 2),
               large_list<std::int32_t>(edges.size())};
  for (const E& e : edges) ++out.offsets[static_cast<std::size_t>(e.*key) + 2];
  for (std::size_t i = 2; i < out.offsets.size(); ++i) out.offsets[i] += out.offsets[i - 1];
  for (const E& e : edges) {
    out.ids[static_cast<std::size_t>(out.offsets[static_cast<std::size_t>(e.*key) + 1]++)] =
        e.*value;
  }
  out.offsets.pop_back();
  return out;
}

/// For each node the rows that list it, sorted.
[[nodiscard]] NodeRows transpose(const NodeRows& links);

/// An end of a numbered edge: `rows_by` makes incidence lists of these.
struct EdgeEnd {
  std::int32_t node;
  std::int32_t edge;
};

/// Each node's parents or children, in the order of the edges.
[[nodiscard]] NodeRows rows_of_parents(const Hierarchy& hierarchy);
[[nodiscard]] NodeRows rows_of_children(const Hierarchy& hierarchy);

/// Nodes, parents before children (Kahn 1962), without those in a cycle or below one.
[[nodiscard]] std::vector<std::int32_t> placed_order(const Hierarchy& hierarchy,
                                                     const NodeRows& parents);
[[nodiscard]] std::vector<std::int32_t> placed_order(const NodeRows& parents,
                                                     const NodeRows& children);
/// "'a' -> 'b' -> 'a'", for a hierarchy that has a cycle.
[[nodiscard]] std::string describe_cycle(const Hierarchy& hierarchy);
/// All nodes in this order; `invalid_value` naming a cycle.
[[nodiscard]] std::vector<std::int32_t> topological_order(std::string_view op,
                                                          const Hierarchy& hierarchy,
                                                          const NodeRows& parents);

/// Longest path from a root down to each node, by their order; 0 for a node that is not in it.
[[nodiscard]] std::vector<std::int64_t> longest_paths(const std::vector<std::int32_t>& order,
                                                      const NodeRows& parents);

/// Appends all ancestors of a node. `reached_from` has the last node whose search found each one.
void append_ancestors(const NodeRows& parents, std::int32_t node,
                      std::vector<std::int32_t>& reached_from, std::vector<std::int32_t>& out);
/// The number of each node's ancestors, without storing them. `order` has parents first.
[[nodiscard]] std::vector<std::int32_t> count_ancestors(const NodeRows& parents,
                                                        const std::vector<std::int32_t>& order);

/// Most pairs of a closure: as lists they take 2 GB, as edges of a Hierarchy 8 GB.
inline constexpr std::int64_t kMostPairs = 500'000'000;

/// Each node's ancestors, sorted by id.
using AncestorLists = NodeRows;

/// The closure as lists, at four bytes a pair and eight a node. Errors: `invalid_value` naming a
/// cycle; `out_of_memory` for more than `most` pairs, before the memory is taken.
[[nodiscard]] AncestorLists ancestors_of(std::string_view op, const Hierarchy& hierarchy,
                                         std::int64_t most = kMostPairs);

}  // namespace spiraltorch
