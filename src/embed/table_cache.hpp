#pragma once

#include <atomic>
#include <memory>

#include "embed/places.hpp"

namespace spiraltorch {

/// What every query needs of a table that no longer changes, so that only the first one reads all
/// of it. Threads share it without a lock: those that race compute the same.
class TableCache {
 public:
  TableCache() = default;
  ~TableCache() { delete places_.load(); }
  TableCache(const TableCache&) = delete;
  TableCache& operator=(const TableCache&) = delete;

  /// The points on the host: the cached ones, else those that `make` gives.
  template <class Make>
  [[nodiscard]] const EmbeddingPlaces& places(const Make& make) {
    const EmbeddingPlaces* first = places_.load(std::memory_order_acquire);
    if (first != nullptr) return *first;
    auto mine = std::make_unique<const EmbeddingPlaces>(make());
    return places_.compare_exchange_strong(first, mine.get()) ? *mine.release() : *first;
  }

  std::atomic<bool> is_finite{false};  ///< false: not checked yet

 private:
  std::atomic<const EmbeddingPlaces*> places_{nullptr};
};

}  // namespace spiraltorch
