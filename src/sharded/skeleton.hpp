// The structure of a sharded hierarchy that every rank holds: parents as node ids, and a spanning
// forest. The forest's preorder determines which rank owns a node.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "base/index.hpp"
#include "embed/train/schedule.hpp"
#include "embed/train/tiles/partition.hpp"

namespace spiraltorch::distributed {

struct BareEdge {
  std::int32_t child, parent;
};

/// What every rank knows of a sharded hierarchy: 20 bytes a node and 4 an edge.
struct Skeleton {
  NodeRows parents;  ///< sorted by id
  Forest forest;     ///< the spanning forest of the transitive closure
  std::int64_t pairs = 0;

  /// Builds the skeleton. `repeat` is called for each duplicate edge. `refuse` is called with a
  /// node of a cycle, and must throw.
  [[nodiscard]] static Skeleton of(std::int64_t nodes, std::vector<BareEdge> edges,
                                   const std::function<void(const BareEdge&)>& repeat,
                                   const std::function<void(std::int32_t)>& refuse);

  [[nodiscard]] std::int64_t size() const { return std::ssize(forest.preorder); }
  /// A rank's nodes, ascending.
  [[nodiscard]] std::vector<std::int32_t> nodes_of(tiles::Partition partition) const;
  /// The rank of each node.
  [[nodiscard]] std::vector<std::uint16_t> owners(tiles::Partition partition) const;
  /// The longest path from a root to each node.
  [[nodiscard]] std::vector<std::int32_t> depths() const;
};

/// A node's ancestors, each once: its parents first.
void find_ancestors(const NodeRows& parents, std::int32_t node, std::vector<std::int32_t>& out);

}  // namespace spiraltorch::distributed
