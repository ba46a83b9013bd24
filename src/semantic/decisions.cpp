#include "semantic/decisions.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <tuple>

#include "base/shown.hpp"
#include "io/word_list.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::semantic {
namespace {

struct TierPredicates {
  const char* name;
  std::string_view predicates;  // the usual one first
};
// In the order of `Tier`.
constexpr std::array<TierPredicates, 6> kTiers{
    {{"exact", "skos:exactMatch owl:equivalentClass owl:equivalentProperty owl:sameAs"},
     {"close", "skos:closeMatch"},
     {"broad", "skos:broadMatch rdfs:subClassOf"},
     {"narrow", "skos:narrowMatch"},
     {"related", "skos:relatedMatch"},
     {"rejected", "owl:differentFrom owl:disjointWith"}}};

[[noreturn]] void refuse_decision(Errc code, const std::string& origin, std::string_view problem) {
  fail(code, "match", text(origin, origin.empty() ? "" : ": ", problem));
}

// A decision with its nodes' canonical names and their positions. Position 0 means no node.
struct PlacedDecision {
  MatchDecision decision;
  std::int32_t v = 0, y = 0;
};

PlacedDecision placed(MatchDecision d, const HierarchyMapping& mapping, const Tree& source,
                      const Tree& target) {
  if (tier_of(d.predicate) == Tier::unknown) {
    refuse_decision(Errc::invalid_value, d.origin,
                    text("predicate: got '", shown(d.predicate),
                         "', expected one such as 'skos:exactMatch' or 'skos:closeMatch'"));
  }
  if (d.source.empty() && d.target.empty())
    refuse_decision(Errc::invalid_value, d.origin, "a decision needs a source or a target");
  const auto place = [&](std::string& name, const Hierarchy& h, const Tree& tree,
                         const char* side) {
    if (name.empty()) return 0;
    const std::size_t id = at(decided_node(h, name, side, d.origin));
    name = h.nodes()[id];
    return tree.position[id];
  };
  const std::int32_t v = place(d.source, mapping.source, source, "source");
  const std::int32_t y = place(d.target, mapping.target, target, "target");
  return {std::move(d), v, y};
}

// The tiers that are ruled out for a pair, or for a single node (with partner 0). A denial with a
// predicate rules out only that tier, since a pair can be close but not exact. A denial without a
// predicate rules out all tiers.
using Denials = std::set<std::tuple<std::int32_t, std::int32_t, Tier>>;

void check_not_denied(const PlacedDecision& one, const Denials& denials) {
  const auto& [d, v, y] = one;
  for (const auto& [from, to] : {std::pair{v, y}, {v, 0}, {0, y}}) {
    if (!denials.contains({from, to, Tier::rejected}) &&
        !denials.contains({from, to, tier_of(d.predicate)}))
      continue;
    refuse_decision(Errc::invalid_value, d.origin,
                    text("'", shown(d.source), "' to '", shown(d.target),
                         "' is confirmed, but another decision rules it out: keep one of them"));
  }
}

}  // namespace

Tier tier_of(std::string_view predicate) {
  if (predicate.empty()) return Tier::exact;
  const auto* found = std::ranges::find_if(kTiers, [&](const TierPredicates& tier) {
    return io::is_listed(tier.predicates, predicate);
  });
  return static_cast<Tier>(found - kTiers.begin());
}

const char* tier_name(Tier tier) {
  return tier == Tier::unknown ? "" : kTiers[static_cast<std::size_t>(tier)].name;
}

std::string predicate_of_tier(std::string_view name) {
  for (const auto& [own, predicates] : kTiers) {
    if (name == own) return std::string(predicates.substr(0, predicates.find(' ')));
  }
  return "";
}

bool confirms(const MatchDecision& decision, bool equivalent) {
  return !decision.rejected && !decision.source.empty() && !decision.target.empty() &&
         tier_of(decision.predicate) <= (equivalent ? Tier::close : Tier::broad);
}

std::int32_t decided_node(const Hierarchy& hierarchy, const std::string& name, const char* side,
                          const std::string& origin) {
  try {
    return hierarchy.index(name);
  } catch (const OutOfRange& error) {
    const std::string_view message = error.what();  // begins with "[index] "
    refuse_decision(Errc::out_of_range, origin,
                    text("in the ", side, " hierarchy, ", message.substr(message.find(' ') + 1)));
  }
}

MatchConstraints apply_decisions(const MatchOptions& options, const Tree& source,
                                 const Tree& target, HierarchyMapping& mapping) {
  std::vector<PlacedDecision> all;
  for (const auto& [from, to] : options.confirmed) {
    (void)decided_node(mapping.source, from, "source", "");  // an empty name is an error here
    (void)decided_node(mapping.target, to, "target", "");
    all.push_back(placed({from, to}, mapping, source, target));
  }
  for (const MatchDecision& d : options.decisions) {
    all.push_back(placed(d, mapping, source, target));
    mapping.additions.insert(d.additions.begin(), d.additions.end());
  }

  // Exclusions stay in the mapping, so that its file carries them to the next match.
  MatchConstraints out{std::vector<std::int32_t>(at(source.size()))};
  Denials denials;
  for (const auto& [d, v, y] : all) {
    if (confirms(d, options.equivalent)) continue;
    out.excluded.emplace(v, y);
    if (denials.emplace(v, y, d.predicate.empty() ? Tier::rejected : tier_of(d.predicate)).second)
      mapping.exclusions.push_back({d.source, d.target, d.predicate, d.rejected});
  }

  mapping.confirmed.assign(source.position.size(), false);
  mapping.grades.assign(source.position.size(), {});
  std::set<std::int32_t> taken;
  for (const PlacedDecision& one : all) {
    const auto& [d, v, y] = one;
    if (!confirms(d, options.equivalent)) continue;
    check_not_denied(one, denials);
    const std::int32_t former = std::exchange(out.confirmed[at(v)], y);
    if (former == y) continue;
    if (former != 0 || (options.equivalent && !taken.insert(y).second)) {
      refuse_decision(Errc::invalid_value, d.origin,
                      text(former == 0 ? "the target '" : "the source '",
                           shown(former == 0 ? d.target : d.source),
                           "' has two confirmed counterparts: keep one of them"));
    }
    mapping.confirmed[at(source[v].id)] = true;
    mapping.grades[at(source[v].id)].predicate = d.predicate;
  }
  return out;
}

}  // namespace spiraltorch::semantic
