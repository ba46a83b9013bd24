#pragma once

// Matches two trees by a hidden Markov model on the source, whose states are the target's nodes.

#include <cstdint>
#include <utility>
#include <vector>

#include "semantic/tree_space.hpp"

namespace spiraltorch::semantic {

/// Ids of nodes with their scores, best first.
using RankedIds = std::vector<std::pair<std::int32_t, double>>;

/// For each id of the source, the target's by their posterior. `confirmed` has the given
/// counterpart of each source position, or 0.
[[nodiscard]] std::vector<RankedIds> match_trees(const TreeSpace& source, const TreeSpace& target,
                                                 const std::vector<std::int32_t>& confirmed);

}  // namespace spiraltorch::semantic
