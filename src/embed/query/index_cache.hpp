#pragma once

// Builds an embedding's search index once enough queries have come to pay for it, and reuses one
// that was loaded or that belongs to the table before it grew.

#include <atomic>
#include <cstdint>
#include <memory>

#include "base/lazy.hpp"
#include "embed/train/training.hpp"
#include "search/segmented_tree.hpp"

namespace spiraltorch {

/// The search tree of a table that no longer changes, or several that share its rows. Threads share
/// it without a lock, so a forked child can ask, too.
class IndexCache {
 public:
  using Pointer = std::shared_ptr<const search::SegmentedTree>;
  /// From so many nodes on a tree is worth its making.
  static constexpr std::int64_t kNodes = 4096;
  /// As many queries of a full scan take as long as making it.
  static constexpr std::int64_t kPays = 250;

  [[nodiscard]] bool is_there() const noexcept { return index_.find() != nullptr; }
  /// Null where there is none and a scan is sooner done: so many queries come, and more may follow.
  [[nodiscard]] Pointer for_queries(std::int64_t queries, const EmbeddingTable& table, bool flat);
  /// Made now if need be.
  [[nodiscard]] Pointer get(const EmbeddingTable& table, bool flat);
  /// One that was made before; ignored if it is of other points.
  void put(std::shared_ptr<const search::Tree> tree, const EmbeddingTable& table);
  /// Takes over that of a table which this one begins with, if there is one: the other rows get a
  /// small tree beside it.
  void follow(const IndexCache& former, const EmbeddingTable& table);

 private:
  Lazy<Pointer> index_;
  std::atomic<std::int64_t> queries_{0};
  std::atomic<bool> is_building_{false};
};

}  // namespace spiraltorch
