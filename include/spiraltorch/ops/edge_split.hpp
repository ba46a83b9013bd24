// Splits the edges of a graph for link prediction.
#pragma once

#include <cstdint>
#include <optional>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"

namespace spiraltorch {

/// Settings of `split_edges`.
struct EdgeSplitOptions {
  /// The number of nodes; by default the largest index plus 1.
  std::optional<std::int64_t> nodes{};
  /// The fraction of the linked pairs for validation. The count is rounded down.
  double validation = 0.05;
  double test = 0.1;  ///< The fraction of the linked pairs for the test. The count is rounded down.
  bool directed = false;                ///< whether (i, j) and (j, i) are different edges
  std::optional<std::uint64_t> seed{};  ///< by default from the process-wide generator
  /// The number of target nodes, which makes the graph bipartite, such as one of users and items.
  /// An edge then joins one of `nodes` sources to one of `targets` targets, and each kind is
  /// numbered from 0.
  std::optional<std::int64_t> targets{};
};

/// The result of `split_edges`. Each tensor has a row of two nodes per edge, on the default device.
struct EdgeSplit {
  IndexTensor train, validation, test;
  /// Negative samples: distinct pairs without an edge in either direction, as many as there are
  /// held-out edges. They have the form of the edges: a source and a target, or the smaller node
  /// first if undirected.
  IndexTensor validation_negatives, test_negatives;
  std::int64_t nodes = 0;  ///< the number of nodes; if bipartite, of both kinds
  /// The number of held-out edges with an endpoint that is in no training edge.
  std::int64_t isolated = 0;
};

/// Splits an (m,2) tensor of edges at random, so that no pair of nodes is in two parts.
///
/// Repeated edges count once, self-loops are left out, and the two directions of a pair stay
/// together. The result does not depend on the order of the edges. Without `nodes`, negatives join
/// only numbers that occur in an edge. It warns if `isolated` is not 0, since such edges can be
/// predicted only from features. Throws `InvalidArgument` if a graph without `targets` is
/// bipartite by its columns, if the fractions leave no edge for training or none for a requested
/// part, or if too few pairs lack an edge, and `OutOfRange` for an unknown node.
///
/// @code
///   const EdgeSplit split = split_edges(edges, {.seed = 0});
///   const auto adjacency = SparseMatrix::from_edges(split.train, split.nodes);
/// @endcode
[[nodiscard]] SPIRALTORCH_API EdgeSplit split_edges(const IndexTensor& edges,
                                                    const EdgeSplitOptions& options = {});

}  // namespace spiraltorch
