#pragma once

// Matches two trees: the closest counterpart of each node, or one-to-one equivalences.

#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "semantic/name_key.hpp"
#include "semantic/tree_space.hpp"

namespace spiraltorch::semantic {

/// Ids of nodes with their scores, best first.
using RankedIds = std::vector<std::pair<std::int32_t, double>>;

/// One of the two hierarchies.
struct MatchSide {
  const NodeTexts& texts;
  std::int64_t proper_names;  ///< the number of texts that are labels or proper synonyms
  std::int64_t names;         ///< `proper_names` plus the related synonyms, which follow them
  std::vector<NameKey> keys;  ///< one for each of the first `names` texts
  TextVectors vectors;        ///< one for each text, with n-gram weights from both sides
  TreeSpace space;
  std::vector<NameLanguages> languages;           ///< one for each name
  std::vector<std::vector<std::int32_t>> rows{};  ///< the names of each position, its label first
};

/// The kinds of equal names, the best last.
enum class Shared : std::uint8_t { nothing, other_language, related_synonym, synonym, label };
/// Compares name `a` of one side with name `b` of the other.
[[nodiscard]] Shared equal_names(const MatchSide& ours, std::int32_t a, const MatchSide& theirs,
                                 std::int32_t b);
/// Returns the best kind of name that the nodes at the positions v and y share.
[[nodiscard]] Shared shared_name(const MatchSide& ours, std::int32_t v, const MatchSide& theirs,
                                 std::int32_t y);

/// A reviewer's decisions, by positions in the two trees.
struct MatchConstraints {
  std::vector<std::int32_t> confirmed;  ///< the counterpart of each source node, or 0
  std::set<std::pair<std::int32_t, std::int32_t>> excluded{};  ///< 0 means any node

  [[nodiscard]] bool allows(std::int32_t v, std::int32_t y) const {
    if (confirmed[at(v)] > 0) return confirmed[at(v)] == y;
    return !excluded.contains({v, y}) && !excluded.contains({v, 0}) && !excluded.contains({0, y});
  }
};

/// Returns the similarity of row i of `a` and row j of `b`, which is at most 1.
[[nodiscard]] float name_similarity(const TextVectors& a, std::int32_t i, const TextVectors& b,
                                    std::int32_t j);

/// Returns for each source id the target ids, sorted by posterior probability. A confirmed target
/// has probability 1, and excluded targets are listed too. If the sides are encoded and turn out to
/// be in different languages, the source's vectors are mapped to the target's language.
[[nodiscard]] std::vector<RankedIds> match_trees(MatchSide& source, const MatchSide& target,
                                                 const MatchConstraints& given, bool is_encoded);

/// The default threshold of equivalences.
inline constexpr double kEquivalence = 0.75;

struct Equivalence {
  std::int32_t target = -1;  ///< an id, or -1 for none
  double score = 0;
  bool is_exact = false;
  const char* reason = "";
};

/// Returns the equivalent of each source id, given the result of `match_trees`. The caller applies
/// the threshold, on which no score depends.
[[nodiscard]] std::vector<Equivalence> equivalences(const MatchSide& source,
                                                    const MatchSide& target,
                                                    const std::vector<RankedIds>& ranked,
                                                    const MatchConstraints& given);

}  // namespace spiraltorch::semantic
