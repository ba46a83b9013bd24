// Splits the edges of a graph for link prediction.
#pragma once

#include <cstdint>
#include <optional>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"

namespace spiraltorch {

/// Settings of `split_edges`.
struct EdgeSplitOptions {
  std::optional<std::int64_t> nodes{};  ///< by default the largest index is the last node
  double validation = 0.05;             ///< the fraction of the linked pairs, rounded down
  double test = 0.1;                    ///< the same
  bool directed = false;                ///< whether (i, j) and (j, i) are different edges
  std::optional<std::uint64_t> seed{};  ///< by default from the process-wide generator
  /// Makes the graph bipartite, such as one of users and items. An edge is then one of `nodes`
  /// sources and one of so many targets, and each kind is numbered from 0.
  std::optional<std::int64_t> targets{};
};

/// The result of `split_edges`. Each tensor has a row of two nodes per edge, on the default device.
struct EdgeSplit {
  IndexTensor train, validation, test;
  /// As many pairs without an edge in either direction as there are held-out edges. All differ.
  /// They have the form of the edges: a source and a target, or the smaller node first if
  /// undirected.
  IndexTensor validation_negatives, test_negatives;
  std::int64_t nodes = 0;     ///< of both kinds, if there are two
  std::int64_t isolated = 0;  ///< the held-out edges with an end that no training edge has
};

/// Splits an (m,2) tensor of edges at random, so that no pair of nodes is in two parts.
///
/// Repeated edges count once, self-loops are left out, and the two directions of a pair stay
/// together. The result does not depend on the order of the edges. It warns if `isolated` is not 0,
/// since only features can tell of such edges, and if a graph without `targets` seems to have two
/// kinds of node. Throws `InvalidArgument` if the fractions leave no edge for training or none for
/// a part that is asked for, or if too few pairs lack an edge, and `OutOfRange` for an unknown
/// node.
///
/// @code
///   const EdgeSplit split = split_edges(edges, {.seed = 0});
///   const auto adjacency = SparseMatrix::from_edges(split.train, split.nodes);
/// @endcode
[[nodiscard]] SPIRALTORCH_API EdgeSplit split_edges(const IndexTensor& edges,
                                                    const EdgeSplitOptions& options = {});

}  // namespace spiraltorch
