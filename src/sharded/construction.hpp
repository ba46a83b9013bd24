#pragma once

// The construction for a sharded embedding. Every rank knows the edges, so rank 0 constructs all
// points, as one process does, and sends each to the rank that owns it.

#include <cstdint>
#include <optional>

#include "sharded/state.hpp"

namespace spiraltorch::distributed {

struct ConstructedShard {
  ShardPoints points;          ///< of this rank
  std::int64_t inexact_nodes;  ///< summed over all ranks
  bool is_final;               ///< whether the points are used without training
};

/// A collective call. Returns nothing, with a warning, if the method "auto" cannot construct
/// points.
[[nodiscard]] std::optional<ConstructedShard> construct_shards(
    const ShardedEmbedding::State& state);

}  // namespace spiraltorch::distributed
