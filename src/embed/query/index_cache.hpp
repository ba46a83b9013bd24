#pragma once

// Builds an embedding's search index once the number of queries justifies its cost, and reuses an
// index that was loaded or that was built before the table grew.

#include <atomic>
#include <cstdint>
#include <memory>

#include "base/lazy.hpp"
#include "embed/train/training.hpp"
#include "search/segmented_tree.hpp"

namespace spiraltorch {

/// The search index of an immutable table. Threads share it without a lock, so a forked child can
/// query it too.
class IndexCache {
 public:
  using Pointer = std::shared_ptr<const search::SegmentedTree>;
  /// The smallest number of nodes at which single queries count towards building an index.
  static constexpr std::int64_t kNodes = 4096;
  /// The number of linear scans that take as long as building the index.
  static constexpr std::int64_t kPays = 250;

  [[nodiscard]] bool is_there() const noexcept { return index_.find() != nullptr; }
  /// Returns the index for this many further queries, building it if worthwhile, or null if
  /// scanning is cheaper.
  [[nodiscard]] Pointer for_queries(std::int64_t queries, const EmbeddingTable& table, bool flat);
  /// The index, built now if there is none.
  [[nodiscard]] Pointer get(const EmbeddingTable& table, bool flat);
  /// Adopts a loaded index; it is ignored if it has other points.
  void put(std::shared_ptr<const search::Tree> tree, const EmbeddingTable& table);
  /// Reuses the index of a table whose rows are a prefix of `table`. The remaining rows get a small
  /// tree of their own.
  void follow(const IndexCache& former, const EmbeddingTable& table);

 private:
  Lazy<Pointer> index_;
  std::atomic<std::int64_t> queries_{0};
  std::atomic<bool> is_building_{false};
};

}  // namespace spiraltorch
