#pragma once

#include <cstdint>
#include <vector>

#include "construct/cap_index.hpp"

// Places caps one after the other, the largest first: each inside the caps of its ancestors and
// outside all others. Tasks of a fixed size run in parallel against the caps of earlier rounds;
// a cap that collides with another task's waits for a later round. So the result does not depend
// on the number of threads.
namespace spiraltorch::construct {

struct PlacementOptions {
  Precision precision;
  std::uint64_t seed;
  /// Only the core's rows, and only against their ancestors and siblings: a start for `fit_core`.
  /// Otherwise all rows outside the core.
  bool is_core_start = false;
  std::int64_t most_failures = 0;  ///< the budget of rows that cannot be placed
};

/// `levels` orders the rows, whose norms are set. Returns false where it stopped at the budget of
/// failures, or because the caps are so crowded that the searches take too long.
[[nodiscard]] bool place_caps(CapIndex& index, const std::vector<float>& levels,
                              const PlacementOptions& options);

}  // namespace spiraltorch::construct
