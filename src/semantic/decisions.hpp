#pragma once

// The predicates of mappings, and how a reviewer's decisions constrain a match.

#include <cstdint>
#include <string>
#include <string_view>

#include "semantic/matching.hpp"
#include "spiraltorch/semantic/semantic_index.hpp"

namespace spiraltorch::semantic {

inline constexpr const char* kExactMatch = "skos:exactMatch";
inline constexpr const char* kCloseMatch = "skos:closeMatch";
inline constexpr const char* kBroadMatch = "skos:broadMatch";

/// Mapping tiers, from the closest to the loosest.
enum class Tier : std::uint8_t { exact, close, broad, narrow, related, rejected, unknown };

/// Returns the tier of a predicate. The empty predicate means exact.
[[nodiscard]] Tier tier_of(std::string_view predicate);
[[nodiscard]] const char* tier_name(Tier tier);
/// The usual predicate of the tier with this name, or "" if there is no such tier.
[[nodiscard]] std::string predicate_of_tier(std::string_view name);
/// Whether a decision gives its source a counterpart.
[[nodiscard]] bool confirms(const MatchDecision& decision, bool equivalent);

/// The id of a node that a decision names. `side` is "source" or "target". Throws `out_of_range`
/// with the decision's origin if the hierarchy lacks it.
[[nodiscard]] std::int32_t decided_node(const Hierarchy& hierarchy, const std::string& name,
                                        const char* side, const std::string& origin);

/// Records the options' pairs and decisions in `mapping`, which so far holds only its hierarchies.
/// Throws `invalid_value` for decisions that contradict each other.
[[nodiscard]] MatchConstraints apply_decisions(const MatchOptions& options, const Tree& source,
                                               const Tree& target, HierarchyMapping& mapping);

}  // namespace spiraltorch::semantic
