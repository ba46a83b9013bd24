// The spanning forest of a DAG, on which the construction works.
#pragma once

#include <cstdint>
#include <vector>

#include "hierarchy/ancestors.hpp"

// An acyclic graph as a spanning forest, plus ancestor lists for the nodes whose ancestors the
// forest does not give. Transitively implied edges are ignored, so a tree's closure is still a
// tree.
namespace spiraltorch::construct {

class SpanningTree {
 public:
  /// `order` has parents before children. Reading stops, and `is_dense` is set, once more than
  /// `most_extra` (node, ancestor) pairs are missing from the forest.
  SpanningTree(const NodeRows& parents, std::vector<std::int32_t> order, std::int64_t most_extra);

  /// Replaces `out` with the node's ancestors, in no particular order.
  void ancestors(std::int32_t node, std::vector<std::int32_t>& out) const;

  [[nodiscard]] std::int64_t size() const { return std::ssize(parent_); }
  [[nodiscard]] const std::vector<std::int32_t>& order() const { return order_; }
  /// Returns each node's parent in the forest: the first of its parents with the most ancestors, or
  /// −1 for a root.
  [[nodiscard]] const std::vector<std::int32_t>& parent() const { return parent_; }
  /// Returns the join nodes: those with a second parent that is not an ancestor of their parent in
  /// the forest.
  [[nodiscard]] const std::vector<std::int32_t>& joins() const { return joins_; }
  [[nodiscard]] bool is_dense() const { return is_dense_; }
  /// The number of (node, ancestor) pairs that are missing from the forest.
  [[nodiscard]] std::int64_t extra() const { return extra_; }
  /// The number of edges on the forest's longest path.
  [[nodiscard]] std::int32_t depth() const;

 private:
  void read_joins(const NodeRows& parents, std::int64_t most_extra);

  std::vector<std::int32_t> order_, parent_, joins_;
  std::vector<std::int32_t> join_of_;  // by node: its row of `lists_`, or −1; empty for a forest
  NodeRows lists_{{0}, {}};            // all ancestors of each join
  std::int64_t extra_ = 0;
  bool is_dense_ = false;
};

}  // namespace spiraltorch::construct
