// The spanning forest of a DAG, on which the construction works.
#pragma once

#include <cstdint>
#include <vector>

#include "hierarchy/ancestors.hpp"

// An acyclic graph as a spanning forest, plus the ancestors of the nodes that the forest does not
// describe. Edges that others imply play no part, so a tree's closure is still a tree.
namespace spiraltorch::construct {

class SpanningTree {
 public:
  /// `order` has parents before children. Reading stops, and `is_dense` is set, once the forest
  /// lacks more than `most_extra` pairs of a node and an ancestor.
  SpanningTree(const NodeRows& parents, std::vector<std::int32_t> order, std::int64_t most_extra);

  /// Replaces `out` with the node's ancestors, in no particular order.
  void ancestors(std::int32_t node, std::vector<std::int32_t>& out) const;

  [[nodiscard]] std::int64_t size() const { return std::ssize(parent_); }
  [[nodiscard]] const std::vector<std::int32_t>& order() const { return order_; }
  /// By node, the first parent that has most ancestors; −1 for a root.
  [[nodiscard]] const std::vector<std::int32_t>& parent() const { return parent_; }
  /// The nodes with a further parent that is not an ancestor of their parent in the forest.
  [[nodiscard]] const std::vector<std::int32_t>& joins() const { return joins_; }
  [[nodiscard]] bool is_dense() const { return is_dense_; }
  /// The pairs of a node and an ancestor that the forest lacks.
  [[nodiscard]] std::int64_t extra() const { return extra_; }
  /// The edges on the forest's longest path.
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
