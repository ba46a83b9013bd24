#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/large_lists.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

namespace spiraltorch {

/// One list of nodes for each node, in compressed sparse row (CSR) format: the list of node i runs
/// from ids[offsets[i]] up to ids[offsets[i + 1]].
struct NodeRows {
  std::vector<std::int64_t> offsets;  ///< one entry more than there are nodes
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

/// Groups edges by one of their endpoints, with a stable counting sort.
template <class E>
[[nodiscard]] NodeRows rows_by(std::int64_t nodes, const std::vector<E>& edges,
                               std::int32_t E::* key, std::int32_t E::* value) {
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

/// Returns, for each node, the sorted indices of the rows that list it.
[[nodiscard]] NodeRows transpose(const NodeRows& links);

/// An endpoint of a numbered edge, from which `rows_by` builds incidence lists.
struct EdgeEnd {
  std::int32_t node;
  std::int32_t edge;
};

/// Each node's parents or children, in the order of the edges.
[[nodiscard]] NodeRows rows_of_parents(const Hierarchy& hierarchy);
[[nodiscard]] NodeRows rows_of_children(const Hierarchy& hierarchy);

/// Sorts the nodes topologically, parents first (Kahn 1962). Omits nodes in or below a cycle.
[[nodiscard]] std::vector<std::int32_t> placed_order(const Hierarchy& hierarchy,
                                                     const NodeRows& parents);
[[nodiscard]] std::vector<std::int32_t> placed_order(const NodeRows& parents,
                                                     const NodeRows& children);
/// Describes a cycle, such as "'a' -> 'b' -> 'a'". The hierarchy must have one.
[[nodiscard]] std::string describe_cycle(const Hierarchy& hierarchy);
/// Sorts all nodes topologically, parents first. Throws `invalid_value`, which names a cycle, if
/// there is one.
[[nodiscard]] std::vector<std::int32_t> topological_order(std::string_view op,
                                                          const Hierarchy& hierarchy,
                                                          const NodeRows& parents);

/// Returns the length of the longest path from a root to each node, given a topological `order`.
/// Nodes that are not in `order` get 0.
[[nodiscard]] std::vector<std::int64_t> longest_paths(const std::vector<std::int32_t>& order,
                                                      const NodeRows& parents);

/// Appends all ancestors of a node. `reached_from[a]` records the last node whose search reached
/// ancestor a.
void append_ancestors(const NodeRows& parents, std::int32_t node,
                      std::vector<std::int32_t>& reached_from, std::vector<std::int32_t>& out);
/// The number of each node's ancestors, without storing them. `order` has parents first.
[[nodiscard]] std::vector<std::int32_t> count_ancestors(const NodeRows& parents,
                                                        const std::vector<std::int32_t>& order);

/// The maximum number of pairs in a transitive closure. They take 2 GB as lists, and 8 GB as edges
/// of a Hierarchy.
inline constexpr std::int64_t kMostPairs = 500'000'000;

/// Each node's ancestors, sorted by id.
using AncestorLists = NodeRows;

/// Returns the transitive closure as lists, at four bytes per pair and eight per node. Throws
/// `invalid_value` for a cycle, which it names, and `out_of_memory` for more than `most` pairs,
/// before allocating them.
[[nodiscard]] AncestorLists ancestors_of(std::string_view op, const Hierarchy& hierarchy,
                                         std::int64_t most = kMostPairs);

}  // namespace spiraltorch
