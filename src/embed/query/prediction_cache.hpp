#pragma once

// The per-node cache of `Relatives`: radii, and each node's predicted parent and ancestor range,
// which are computed on first use.

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "base/lazy.hpp"

namespace spiraltorch {

/// What was found of the nodes of a table that no longer changes. Threads share it without a lock:
/// who finds the same twice finds the same.
struct PredictionCache {
  static constexpr std::int32_t kNone = -1;     ///< a parent: the node is a root
  static constexpr std::int32_t kUnknown = -2;  ///< not looked for yet

  struct Entry {
    std::atomic<std::int32_t> step{kUnknown};    ///< the next node of the way up
    std::atomic<std::int32_t> parent{kUnknown};  ///< the lowest ancestor
    std::atomic<double> reach{kUnknown};         ///< of its inner nodes, up to here are ancestors
  };
  struct Nodes {
    std::vector<double> radii;   ///< distances from the origin, where curvature is −1
    std::vector<double> limits;  ///< as `PointTable::within` takes them: how far parents are
    std::unique_ptr<Entry[]> entries = std::make_unique<Entry[]>(radii.size());
  };

  Lazy<Nodes> nodes;
};

}  // namespace spiraltorch
