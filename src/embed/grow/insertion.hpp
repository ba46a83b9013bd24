#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "embed/train/training.hpp"
#include "hierarchy/ancestors.hpp"

// New nodes in a constructed embedding, whose other points stay. A node gets a direction within
// the caps of its ancestors, and a cap that holds its descendants alone. For a node above old
// ones, or below several parents, there may be no such place. Each node costs a scan of all caps.
namespace spiraltorch::construct {

struct Growth {
  const NodeRows& ancestors;  ///< by new row, sorted
  /// Whether these lack what old nodes have among themselves. It is then decoded from the points.
  bool is_partial;
  std::span<const std::int32_t> nodes;  ///< the rows without a point, parents before children
};

struct Insertion {
  EmbeddingTable table;                 ///< the new table, on the host
  std::vector<std::int32_t> misplaced;  ///< those that found no exact place
};

/// `before`: for each new row the former one whose point it keeps, or −1.
[[nodiscard]] Insertion insert_nodes(const EmbeddingTable& former,
                                     const std::vector<std::int64_t>& before, const Growth& growth,
                                     const EmbeddingOptions& options);

/// Counts the nodes whose membership in a cap contradicts the hierarchy, where the node or the cap
/// is new. It checks the stored coordinates.
[[nodiscard]] std::int64_t count_inexact(const EmbeddingTable& table, const Growth& growth,
                                         const EmbeddingOptions& options);

}  // namespace spiraltorch::construct
