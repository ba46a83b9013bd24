#pragma once

// The per-node cache of `Relatives`: radii, and each node's predicted parent and ancestor range,
// which are computed on first use.

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "base/lazy.hpp"

namespace spiraltorch {

/// Cached predictions for the nodes of an immutable table. Threads share it without a lock, because
/// racing threads compute the same values.
struct PredictionCache {
  static constexpr std::int32_t kNone = -1;     ///< as a parent: the node is a root
  static constexpr std::int32_t kUnknown = -2;  ///< not looked for yet

  struct Entry {
    /// The next node on the predicted path to the root.
    std::atomic<std::int32_t> step{kUnknown};
    std::atomic<std::int32_t> parent{kUnknown};  ///< the lowest ancestor
    /// The distance within which inner nodes are ancestors.
    std::atomic<double> reach{kUnknown};
  };
  struct Nodes {
    std::vector<double> radii;   ///< distances from the origin, where curvature is −1
    std::vector<double> limits;  ///< the range of each node's children, for `PointTable::within`
    std::unique_ptr<Entry[]> entries = std::make_unique<Entry[]>(radii.size());
  };

  Lazy<Nodes> nodes;
};

}  // namespace spiraltorch
