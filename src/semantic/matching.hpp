#pragma once

// Matches two trees by a hidden Markov model on the source, whose states are the target's nodes.

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "semantic/tree_space.hpp"

namespace spiraltorch::semantic {

/// Ids of nodes with their scores, best first.
using RankedIds = std::vector<std::pair<std::int32_t, double>>;

/// One of the two hierarchies.
struct MatchSide {
  const NodeTexts& texts;
  std::int64_t names;   ///< how many of the texts are no definitions
  TextVectors vectors;  ///< of the texts, with the n-gram weights of both sides
  TreeSpace space;
};

/// For each source id, the target ids sorted by posterior probability. `confirmed` has the known
/// match of each source position, or 0. If the sides are encoded and turn out to be in different
/// languages, the source's vectors are moved to the target's language. With a `threshold`, it
/// returns the equivalences that reach it instead, with their similarities.
[[nodiscard]] std::vector<RankedIds> match_trees(MatchSide& source, const MatchSide& target,
                                                 const std::vector<std::int32_t>& confirmed,
                                                 bool is_encoded, std::optional<double> threshold);

}  // namespace spiraltorch::semantic
