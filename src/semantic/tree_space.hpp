#pragma once

// A hierarchy's spanning tree with the vectors of its nodes.

#include <cstdint>
#include <vector>

#include "base/index.hpp"
#include "semantic/node_texts.hpp"
#include "semantic/vectors.hpp"

namespace spiraltorch::semantic {

/// The first parent of each node, or -1.
[[nodiscard]] std::vector<std::int32_t> first_parents(const Hierarchy& hierarchy);

/// Nodes in depth-first order below a nameless root at position 0, so that a subtree is a range.
struct Tree {
  struct Node {
    std::int32_t id = -1;     ///< the node's id in the hierarchy
    std::int32_t parent = 0;  ///< the root is its own parent
    std::int32_t size = 1;    ///< number of nodes in its subtree
    std::int32_t children = 0;
    std::int32_t depth = 0;
  };
  explicit Tree(const std::vector<std::int32_t>& parents);
  Tree() = default;
  /// Returns these nodes and their ancestors as a tree, whose `position` is empty. There, a node's
  /// `id` is its position in the original tree, and `children` also counts the omitted children.
  [[nodiscard]] Tree part(std::vector<std::int32_t> positions) const;

  [[nodiscard]] const Node& operator[](std::int64_t v) const { return nodes[at(v)]; }
  [[nodiscard]] std::int32_t size() const { return nodes[0].size; }
  [[nodiscard]] bool in_subtree(std::int32_t top, std::int32_t v) const {
    return v >= top && v < top + (*this)[top].size;
  }
  template <class F>
  void each_child(std::int32_t v, F&& visit) const {
    for (std::int32_t c = v + 1; c < v + (*this)[v].size; c += (*this)[c].size) visit(c);
  }

  std::vector<Node> nodes;
  std::vector<std::int32_t> position;  ///< indexed by id
};

/// The combined weight of a node's synonyms and definitions, relative to its name. Tuned on
/// WordNet.
struct FurtherWeights {
  float dense = 0.6F, sparse = 0.6F;
};
/// Returns the first `count` rows of `vectors`, each combined with the later rows of the same node.
[[nodiscard]] TextVectors combined(const TextVectors& vectors,
                                   const std::vector<std::int32_t>& nodes, std::int64_t count,
                                   FurtherWeights weights);

/// Rows follow the tree's positions; those of the root are zero.
struct TreeSpace {
  /// `vectors` has one row for each of `texts`.
  TreeSpace(Tree tree, const NodeTexts& texts, const TextVectors& vectors,
            FurtherWeights weights = {});
  /// Returns each node's route: the normalised sum of the vectors on the path from the root to it.
  [[nodiscard]] Tensor routes() const;

  Tree tree;
  TextVectors nodes;  ///< each node's name, combined with its synonyms and definitions
  SparseIndex index;  ///< indexes `nodes`
};

}  // namespace spiraltorch::semantic
