// One rank's share of a sharded hierarchy and embedding. Its rows are its nodes in ascending order,
// so that ties between equally near points break as in one process.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/index.hpp"
#include "dist/group.hpp"
#include "embed/state.hpp"
#include "embed/train/schedule.hpp"
#include "embed/train/tiles/partition.hpp"
#include "embed/train/training.hpp"
#include "hierarchy/hierarchy_builder.hpp"
#include "search/segmented_tree.hpp"
#include "spiraltorch/sharded/sharded.hpp"

namespace spiraltorch::distributed {

// The structure of a sharded hierarchy that every rank holds: parents as node ids, and a spanning
// forest. The forest's preorder determines which rank owns a node.

struct BareEdge {
  std::int32_t child, parent;
};

/// The part of a sharded hierarchy that every rank holds: 20 bytes per node and 4 per edge.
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
  /// Returns a rank's nodes in ascending order.
  [[nodiscard]] std::vector<std::int32_t> nodes_of(tiles::Partition partition) const;
  /// Returns the rank that owns each node.
  [[nodiscard]] std::vector<std::uint16_t> owners(tiles::Partition partition) const;
  /// Returns the length of the longest path from a root to each node.
  [[nodiscard]] std::vector<std::int32_t> depths() const;
};

/// Lists a node's ancestors without duplicates, its parents first.
void find_ancestors(const NodeRows& parents, std::int32_t node, std::vector<std::int32_t>& out);

/// Returns, for each of `nodes` (ascending), how many of its ancestors are also in `nodes`.
[[nodiscard]] AncestorCounts count_ancestors_among(const NodeRows& parents,
                                                   std::span<const std::int32_t> nodes);

/// Views of a node's name and label, as ranks exchange them. The label may be empty.
struct NodeText {
  std::string_view name{}, label{};

  [[nodiscard]] static NodeText of(const NodeNames& names, std::int32_t node);
  [[nodiscard]] static NodeText take(Packet& from);
  void put(Packet& to) const;
  void add_to(HierarchyBuilder& builder) const;
};

struct ShardedHierarchy::Parts {
  std::shared_ptr<Group> group;
  Skeleton skeleton;
  std::vector<std::int32_t> nodes{};  ///< by row
  NodeNames names{};                  ///< by row
  std::string checksum{};             ///< checksum of all edges and names
  /// Bytes of this rank's labels, and of its names that exceed 15 bytes.
  std::int64_t long_name_bytes = 0;
  /// The edges of this rank's files whose weight is not 1. An entry of weight 0 records that the
  /// edge occurs in one more file.
  std::vector<Edge> weights{};

  /// Returns a node's row, or −1 if another rank owns the node.
  [[nodiscard]] std::int32_t row_of(std::int32_t node) const;
};

/// Points of the unit ball, stored in an embedding's dtype. The set may be empty.
class ShardPoints {
 public:
  ShardPoints(const EmbeddingOptions& options, std::int64_t rows);
  [[nodiscard]] std::int64_t rows() const noexcept { return rows_; }
  [[nodiscard]] std::size_t row_bytes() const noexcept { return at(dim_) * (is_wide_ ? 8 : 4); }
  [[nodiscard]] std::byte* row(std::int64_t i) const {
    return static_cast<std::byte*>(memory_->native()) + at(i) * row_bytes();
  }
  void set(std::int64_t i, const void* from) const { std::memcpy(row(i), from, row_bytes()); }
  /// The first `rows` rows as a kernel operand.
  [[nodiscard]] KernelOperand table(std::int64_t rows) const;
  [[nodiscard]] std::vector<double> widened() const;

 private:
  std::int64_t rows_, dim_;
  bool is_wide_;
  std::shared_ptr<Buffer> memory_;
};

/// The points and names of some nodes, gathered from their ranks, in ascending order.
struct GatheredPoints {
  ShardPoints points;
  std::vector<std::int32_t> nodes{};
  std::vector<NodeText> names{};
  Packets packets{};  ///< the storage of `names`
};

struct ShardedEmbedding::State {
  std::shared_ptr<const ShardedHierarchy::Parts> tree;
  EmbeddingOptions options;
  std::optional<ShardPoints> points{};
  std::atomic<std::int64_t> epochs_done{0};
  std::int64_t epochs_planned = 0;  ///< 0 if unknown
  std::atomic<bool> in_training{false};
  std::optional<search::SegmentedTree> index{};  ///< built at the first search
  std::optional<std::int64_t> inexact_nodes{};   ///< only for constructed points

  /// Replaces the points, and resets the training to epoch 0.
  void restart(ShardPoints start, std::optional<std::int64_t> inexact);
  [[nodiscard]] Group& group() const { return *tree->group; }
  /// Calls `Group::together`, and also checks that all ranks have this embedding at the same epoch.
  /// Throws `empty_input` if there are no points.
  void together(std::string_view op, const std::string& facts,
                const std::function<void()>& work) const;
  [[nodiscard]] HierarchyEmbedding embedding_of(const std::vector<NodeText>& names,
                                                const ShardPoints& some,
                                                bool is_whole = false) const;
};

}  // namespace spiraltorch::distributed
