#pragma once

// The index for the exact queries. For nodes with one path to a root it uses a spanning forest:
// preorder intervals for ancestry, and jump pointers (Myers 1983) for common ancestors. For the
// other nodes it searches upwards.

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "base/index.hpp"
#include "base/lazy.hpp"
#include "base/per_thread.hpp"
#include "hierarchy/ancestors.hpp"
#include "spiraltorch/base/interrupt.hpp"

namespace spiraltorch {

using NodeIds = std::vector<std::int32_t>;

class NodeGraph {
 public:
  /// A node in the spanning forest, which keeps only the edge to each node's deepest parent.
  struct alignas(32) Place {
    std::int32_t first = 0, size = 1;  ///< its subtree's interval in preorder
    std::int32_t up = -1, jump = -1;   ///< its parent, and a farther ancestor
    std::int32_t depth = 0;            ///< length of the longest path from a root
    std::int32_t merge = -1;           ///< the nearest node at or above it with several parents
  };
  /// An ancestor, or the node itself, and the fewest edges that lead to it.
  struct Step {
    std::int32_t depth, node, edges;
    [[nodiscard]] bool is_above(const Step& other) const noexcept {
      return depth != other.depth ? depth < other.depth : node > other.node;
    }
  };
  using Steps = std::vector<Step>;

  explicit NodeGraph(const Hierarchy& hierarchy);

  NodeRows parents, children;
  NodeIds order;  ///< parents first; lacks the nodes in and below cycles
  NodeIds roots;
  bool is_forest = false;

  [[nodiscard]] const Place& operator[](std::int32_t node) const { return places_[at(node)]; }
  [[nodiscard]] bool has_cycle() const { return order.size() < places_.size(); }
  /// Whether the spanning forest has `node` at or below `top`.
  [[nodiscard]] bool covers(std::int32_t top, std::int32_t node) const {
    const std::int32_t offset = (*this)[node].first - (*this)[top].first;
    return static_cast<std::uint32_t>(offset) < static_cast<std::uint32_t>((*this)[top].size);
  }
  /// Returns the node and all nodes that are reachable through `links`, nearest first.
  [[nodiscard]] NodeIds reach(const NodeRows& links, std::int32_t node) const;
  /// The lowest common ancestors of the nodes, deepest first.
  [[nodiscard]] NodeIds lowest_common_ancestors(List<std::int32_t> nodes) const;

  // Tests ancestry. This and the following methods need a graph without cycles.
  [[nodiscard]] bool is_ancestor(std::int32_t ancestor, std::int32_t node) const;
  /// Fills `out` with the node and its ancestors, deepest first.
  void climb(std::int32_t node, Steps& out) const;
  /// Returns each node's number of descendants plus one.
  [[nodiscard]] const NodeIds& subtree_sizes() const;

  /// Calls `visit(ancestor, length of the path from a to b through it)` for the common ancestors,
  /// deepest first. Ancestors that cannot give the best similarity may be skipped. Returns the
  /// Jaccard index of the two sets of ancestors.
  template <class Visit>
  double meet(std::int32_t a, std::int32_t b, Visit visit) const {
    const Place &x = (*this)[a], &y = (*this)[b];
    if (x.merge < 0 && y.merge < 0) {
      const std::int32_t top = meet_in_forest(a, b);
      if (top < 0) return 0.0;
      const std::int32_t depth = (*this)[top].depth, edges = x.depth + y.depth - 2 * depth;
      visit(top, edges);
      return (depth + 1.0) / (depth + 1.0 + edges);
    }
    auto& [left, right] = per_thread<std::pair<Steps, Steps>>();
    climb(a, left);
    climb(b, right);
    double common = 0;
    auto other = right.begin();
    for (const Step& step : left) {
      while (other != right.end() && step.is_above(*other)) ++other;
      if (other == right.end() || other->node != step.node) continue;
      visit(step.node, step.edges + other->edges);
      ++common;
    }
    return common / (static_cast<double>(left.size() + right.size()) - common);
  }

 private:
  void hang(std::int32_t node);
  [[nodiscard]] std::int32_t meet_in_forest(std::int32_t a, std::int32_t b) const;

  std::vector<Place> places_;
  mutable Lazy<NodeIds> subtree_sizes_;
};

/// The hierarchy's cached index.
[[nodiscard]] const NodeGraph& graph_of(const Hierarchy& hierarchy);
/// Returns the cached index. Throws `invalid_value`, which names a cycle, if there is one.
[[nodiscard]] const NodeGraph& acyclic_graph_of(std::string_view op, const Hierarchy& hierarchy);

/// Returns the number of pairs from two arrays. Their lengths must match unless one has a single
/// element; otherwise throws `length_mismatch`.
[[nodiscard]] std::size_t count_pairs(std::string_view op, std::size_t a, std::size_t b);

/// Returns `query(graph, a, b)` for each pair. Throws `out_of_range` for an invalid node index.
template <class Result, class Query>
std::vector<Result> query_pairs(std::string_view op, const Hierarchy& hierarchy,
                                Hierarchy::Indices a, Hierarchy::Indices b, Query query) {
  constexpr std::size_t kAhead = 16, kBetweenChecks = 64;
  std::vector<Result> out(count_pairs(op, a.size(), b.size()));
  if (out.empty()) return out;
  for (const auto& nodes : {a, b}) {
    const auto [least, most] = std::ranges::minmax(nodes);
    (void)hierarchy.label(least < 0 ? least : most);
  }
  const NodeGraph& graph = acyclic_graph_of(op, hierarchy);
  const auto node = [](Hierarchy::Indices nodes, std::size_t i) {
    return nodes[std::min(i, nodes.size() - 1)];
  };
  for (std::size_t i = 0; i < out.size(); ++i) {
    if (i % kBetweenChecks == 0) check_interrupt();
    __builtin_prefetch(&graph[node(a, i + kAhead)]);
    __builtin_prefetch(&graph[node(b, i + kAhead)]);
    out[i] = query(graph, node(a, i), node(b, i));
  }
  return out;
}

}  // namespace spiraltorch
