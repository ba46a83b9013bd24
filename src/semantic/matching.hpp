#pragma once

// Matches two trees by a hidden Markov model on the source, whose states are the target's nodes.

#include <cstdint>
#include <utility>
#include <vector>

#include "semantic/tree_space.hpp"

namespace spiraltorch::semantic {

/// Ids of nodes with their scores, best first.
using RankedIds = std::vector<std::pair<std::int32_t, double>>;

/// For each source id, the target ids sorted by posterior probability. `confirmed` has the known
/// match of each source position, or 0.
[[nodiscard]] std::vector<RankedIds> match_trees(const TreeSpace& source, const TreeSpace& target,
                                                 const std::vector<std::int32_t>& confirmed);

}  // namespace spiraltorch::semantic
