#pragma once

// The block-cyclic partition of nodes among ranks. Nodes are identified by their position in the
// preorder of the spanning forest.

#include <algorithm>
#include <cstdint>

#include "embed/train/tiles/kernels.hpp"

namespace spiraltorch::tiles {

/// tiles per run; a run's tiles are always processed consecutively
inline constexpr std::int64_t kRun = 16;
inline constexpr std::int64_t kParts = 32;  ///< parts of the preorder whose runs are interleaved

/// Assigns runs of consecutive tiles to the ranks in round-robin order. Stored shards depend on
/// this assignment.
struct Partition {
  static constexpr std::uint32_t kPositions = kRun * kTile;
  std::uint32_t rank = 0, ranks = 1;

  [[nodiscard]] std::uint32_t owner(std::int64_t position) const {
    return static_cast<std::uint32_t>(position) / kPositions % ranks;
  }
  /// Returns a position's index among the positions of the rank that owns it.
  [[nodiscard]] std::int32_t local(std::int64_t position) const {
    const auto p = static_cast<std::uint32_t>(position);
    return static_cast<std::int32_t>(p / kPositions / ranks * kPositions + p % kPositions);
  }
  [[nodiscard]] std::int64_t position(std::int64_t local) const {
    return (local / kPositions * ranks + rank) * kPositions + local % kPositions;
  }
  /// The number of positions that this rank owns.
  [[nodiscard]] std::int64_t count(std::int64_t nodes) const {
    const std::int64_t whole = nodes / kPositions / ranks * kPositions;
    return whole + std::clamp<std::int64_t>(nodes - position(whole), 0, kPositions);
  }
};

}  // namespace spiraltorch::tiles
