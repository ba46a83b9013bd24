#include <algorithm>
#include <array>
#include <map>
#include <span>
#include <tuple>
#include <unordered_map>

#include "base/long_call.hpp"
#include "semantic/matching.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/runtime/parallel.hpp"

// One-to-one equivalences of two hierarchies. As in LogMap (Jiménez-Ruiz & Cuenca Grau 2011) and
// AML (Faria et al. 2013), names propose pairs, neighbours support them, and conflicts are removed.
// Only equal names that leave no doubt are exact; all other pairs are close.
namespace spiraltorch::semantic {
namespace {

// Each kind of evidence moves a score this fraction of the way towards 1. Chosen on the data sets
// Conference and Materials of bench_published.py.
constexpr float kEqualNames = 0.95F;  // below 1, so that context decides between equal names
constexpr float kSameWords = 0.9F, kAbbreviated = 0.8F, kWithoutCommonWords = 0.4F;
constexpr float kByModelAlone = 0.5F;  // used before any pair is chosen
constexpr float kByModel = 0.3F, kByParent = 0.1F, kByChildren = 0.4F;
constexpr float kBySiblings = 0.2F, kByBoth = 0.4F;  // kByBoth is added if the tree model agrees
constexpr float kMostEvidence = 0.95F;
constexpr float kOtherSubject = 0.25F, kContradicted = 0.3F, kOtherBranch = 0.15F;  // penalties
constexpr float kLeastSupport = 0.5F;  // weaker pairs do not support others
// A word is common if it occurs in more than kLeastCommon names, and in over 1 in kCommonOneIn.
constexpr std::size_t kLeastCommon = 3, kCommonOneIn = 12;

// Chosen on generated versions of a product taxonomy and of WordNet; see `remove_unfounded`.
constexpr float kNameFloor = 0.7F, kRivalMargin = 0.5F;

// Limits that bound the running time.
constexpr std::size_t kProposals = 16;  // per node, from the tree model and from each spelling
// Only this many of a node's first names are compared with all names of the other node.
constexpr std::size_t kLeadingNames = 6;
constexpr std::size_t kLongestRespelled = 12;  // in words

bool has_acronym(std::string_view name) {
  const auto are_capitals = [](char a, char b) {
    return std::min(a, b) >= 'A' && std::max(a, b) <= 'Z';
  };
  return std::ranges::adjacent_find(name, are_capitals) != name.end();
}

std::u32string spelling_of(Stems stems, bool is_sorted) {
  if (!is_sorted) return joined(stems);
  std::ranges::sort(stems);
  std::u32string out;
  for (const std::u32string& stem : stems) out += stem + U' ';
  return out;
}

// The names and synonyms of one side.
struct NameList {
  explicit NameList(const MatchSide& given) : side(given) {
    for (std::int32_t row = 0; row < given.names; ++row) {
      stems.push_back(stems_of(given.texts.texts[at(row)]));
      for (const std::u32string& stem : stems.back()) ++counts[stem];
      const bool has_capitals = has_acronym(given.texts.texts[at(row)]);
      in_capitals += has_capitals ? 1 : 0;
      const std::size_t least = has_capitals ? 2 : 3;
      if (joined(stems.back()).size() < least) continue;
      for (const bool is_sorted : {false, true})
        by_spelling[spelling_of(stems.back(), is_sorted)].push_back(row);
    }
  }
  [[nodiscard]] std::int32_t node_of(std::int32_t row) const {
    return side.space.tree.position[at(side.texts.nodes[at(row)])];
  }
  // Whether a node has its parent's name, like an instance "density" below its class "Density".
  [[nodiscard]] bool repeats_parent(std::int32_t v) const {
    const Tree& tree = side.space.tree;
    return tree[v].parent > 0 && stems[at(tree[v].id)] == stems[at(tree[tree[v].parent].id)];
  }
  // Whether a name has an acronym, in a hierarchy that does not write most names so.
  [[nodiscard]] bool is_acronym(std::int32_t row) const {
    return has_acronym(side.texts.texts[at(row)]) && 2 * in_capitals <= side.names;
  }
  // Whether a stem names the domain rather than a node, like "conference" in "conference chair".
  [[nodiscard]] bool is_common(const std::u32string& stem) const {
    const auto found = counts.find(stem);
    return found != counts.end() &&
           found->second > std::max(kLeastCommon, stems.size() / kCommonOneIn);
  }

  const MatchSide& side;
  std::vector<Stems> stems;  // by row
  std::int64_t in_capitals = 0;
  std::unordered_map<std::u32string, std::size_t> counts;
  std::unordered_map<std::u32string, std::vector<std::int32_t>> by_spelling;
};

// Calls found(position in `to`, evidence) for each name that is a variant spelling of `name`.
template <class Found>
void each_respelling(const Stems& name, const NameList& from, const NameList& to, Found found) {
  const auto look_up = [&](const Stems& variant, bool is_sorted, float evidence, bool is_acronym) {
    const auto same = to.by_spelling.find(spelling_of(variant, is_sorted));
    if (same == to.by_spelling.end() || same->second.size() > kProposals) return;
    for (const std::int32_t row : same->second) {
      if (!is_acronym || has_acronym(to.side.texts.texts[at(row)]))
        found(to.node_of(row), evidence);
    }
  };
  for (const bool is_sorted : {false, true}) look_up(name, is_sorted, kSameWords, false);
  for (std::ptrdiff_t first = 0; first + 1 < std::ssize(name) && name.size() <= kLongestRespelled;
       ++first) {
    Stems rest = name;
    rest.erase(rest.begin() + first);
    const std::u32string& word = name[at(first)];
    if (from.is_common(word) || to.is_common(word)) look_up(rest, true, kWithoutCommonWords, false);
    for (std::u32string initials{word[0]}; first < std::ssize(rest);) {
      initials += rest[at(first)][0];
      rest[at(first)] = stem_of(initials);
      look_up(rest, true, kAbbreviated, true);
      rest.erase(rest.begin() + first);
    }
  }
}

// Returns for each position of `from` the only node of `to` that shares its label (`by_label`) or
// any of its names. The entry is 0 if there is no such node, and -1 if there are several.
std::vector<std::int32_t> sole_namesakes(const NameList& from, const NameList& to, bool by_label) {
  const auto merge = [](std::int32_t& sole, std::int32_t node) {
    sole = sole == 0 || sole == node ? node : -1;
  };
  const auto count = [&](const NameList& list) {
    return by_label ? std::ssize(list.side.space.tree.position) : list.side.names;
  };
  std::unordered_map<NameKey, std::int32_t> owners;
  for (std::int32_t row = 0; row < count(to); ++row)
    merge(owners[to.side.keys[at(row)]], to.node_of(row));
  owners.erase(0);

  std::vector<std::int32_t> out(from.side.rows.size());
  for (std::int32_t row = 0; row < count(from); ++row) {
    const auto owner = owners.find(from.side.keys[at(row)]);
    if (owner != owners.end()) merge(out[at(from.node_of(row))], owner->second);
  }
  return out;
}

/// The reason for which a pair is assigned early. Pairs of higher precedence are assigned first.
enum class Precedence : std::uint8_t { none, unique_name, unique_label, confirmed };

/// Why two names with one key may still mean different things, from most to least doubtful.
enum class Doubt : std::uint8_t { ending, order, acronym, homonym };

// "News" is not "New", a "cup of tea" is no "tea cup", "IT" is not "It", the synonym "MS" stands
// for many things, and "Apple" for two.
Doubt doubt_of(const NameList& ours, std::int32_t a, const NameList& theirs, std::int32_t b,
               Shared kind) {
  const std::string_view one = ours.side.texts.texts[at(a)], other = theirs.side.texts.texts[at(b)];
  if (differ_in_ending(one, other)) return Doubt::ending;
  if (joined(ours.stems[at(a)]) != joined(theirs.stems[at(b)])) return Doubt::order;
  const bool are_alike = kind == Shared::label && has_acronym(one) == has_acronym(other);
  return !are_alike && (ours.is_acronym(a) || theirs.is_acronym(b)) ? Doubt::acronym
                                                                    : Doubt::homonym;
}

class Aligner {
 public:
  Aligner(const MatchSide& source, const MatchSide& target, const std::vector<RankedIds>& ranked,
          const MatchConstraints& given)
      : source_(source.space.tree),
        target_(target.space.tree),
        best_names_{std::vector<float>(at(source_.size())),
                    std::vector<float>(at(target_.size()))} {
    const LongCall call("compare spellings", source.names + target.names);
    const NameList ours(source), theirs(target);
    Proposals proposed;
    propose_spellings(ours, theirs, proposed);
    propose_unique_names(ours, theirs, proposed);
    for (std::size_t id = 0; id < ranked.size(); ++id) {
      for (const auto& [y, belief] :
           std::span(ranked[id]).first(std::min(kProposals, ranked[id].size())))
        proposed[{source_.position[id], target_.position[at(y)]}].belief =
            static_cast<float>(belief);
    }

    for (auto& [nodes, pair] : proposed) {
      std::tie(pair.v, pair.y) = nodes;
      if (given.confirmed[at(pair.v)] == pair.y) pair.precedence = Precedence::confirmed;
      pairs_.push_back(pair);
    }
    parallel_for(std::ssize(pairs_), 256, [&](std::int64_t begin, std::int64_t end) {
      for (std::int64_t i = begin; i < end; ++i) compare_names(ours, theirs, pairs_[at(i)]);
    });

    // Excluded pairs still count as rivals, so that excluding one does not promote the next best.
    for (const Pair& pair : pairs_) {
      best_names_[0][at(pair.v)] = std::max(best_names_[0][at(pair.v)], pair.similarity);
      best_names_[1][at(pair.y)] = std::max(best_names_[1][at(pair.y)], pair.similarity);
    }
    std::erase_if(pairs_, [&](const Pair& pair) { return !given.allows(pair.v, pair.y); });
  }

  std::vector<Equivalence> align() {
    for (int round = 0; round < 2; ++round) {
      select(kLeastSupport);
      add_support();
    }
    select(0);
    remove_unfounded();
    remove_inversions();

    std::vector<Equivalence> out(source_.position.size());
    for (const Pair& pair : chosen_) {
      if (pair.y > 0) out[at(source_[pair.v].id)] = graded(pair);
    }
    return out;
  }

 private:
  struct Pair {
    std::int32_t v = 0, y = 0;  // positions in the source and the target
    float spelling = 0;         // the evidence of a respelling
    float belief = 0;           // the tree model's probability
    float similarity = 0;       // the similarity of the two closest names
    float names = 0;            // the score from the names alone
    float score = 0;
    Shared shared = Shared::nothing;
    Doubt doubt = Doubt::ending;  // the least among the shared labels and synonyms
    Precedence precedence = Precedence::none;
    bool is_contradicted = false;  // the names conflict, which context cannot outweigh
  };
  using Proposals = std::map<std::pair<std::int32_t, std::int32_t>, Pair>;

  static void propose_spellings(const NameList& ours, const NameList& theirs, Proposals& proposed) {
    for (const auto& [from, to] : {std::pair{&ours, &theirs}, {&theirs, &ours}}) {
      for (std::int32_t row = 0; row < from->side.names; ++row) {
        check_interrupt();
        LongCall::step();
        const std::int32_t v = from->node_of(row);
        const bool is_ours = from == &ours;
        each_respelling(from->stems[at(row)], *from, *to, [&](std::int32_t y, float evidence) {
          float& most = proposed[is_ours ? std::pair(v, y) : std::pair(y, v)].spelling;
          most = std::max(most, evidence);
        });
      }
    }
  }

  // Proposes pairs of nodes that share a name which no other node has.
  void propose_unique_names(const NameList& ours, const NameList& theirs,
                            Proposals& proposed) const {
    for (const bool by_label : {false, true}) {
      const auto forward = sole_namesakes(ours, theirs, by_label);
      const auto backward = sole_namesakes(theirs, ours, by_label);
      for (std::int32_t v = 1; v < source_.size(); ++v) {
        const std::int32_t y = forward[at(v)];
        if (y <= 0 || backward[at(y)] != v) continue;
        proposed[{v, y}].precedence = by_label ? Precedence::unique_label : Precedence::unique_name;
      }
    }
  }

  static void set_score(Pair& pair, float evidence, float penalty = 0) {
    if (pair.is_contradicted) evidence = 0;
    pair.score = pair.names + (1 - pair.names) * std::min(evidence, kMostEvidence) - penalty;
    if (pair.precedence == Precedence::none) return;
    pair.score = pair.precedence == Precedence::confirmed
                     ? 1
                     : std::max(pair.score, static_cast<float>(kEquivalence));
  }

  // Two nodes are as similar as their most similar names.
  static void compare_names(const NameList& ours, const NameList& theirs, Pair& pair) {
    const std::span<const std::int32_t> rows = ours.side.rows[at(pair.v)],
                                        others = theirs.side.rows[at(pair.y)];
    for (std::size_t i = 0; i < rows.size(); ++i) {
      for (std::size_t j = 0; j < others.size(); ++j) {
        const std::int32_t a = rows[i], b = others[j];
        const Shared kind = equal_names(ours.side, a, theirs.side, b);
        const bool is_same = kind != Shared::nothing;
        pair.shared = std::max(pair.shared, kind);
        if (kind >= Shared::synonym)
          pair.doubt = std::max(pair.doubt, doubt_of(ours, a, theirs, b, kind));
        if (!is_same && std::min(i, j) >= kLeadingNames) continue;
        const float s = name_similarity(ours.side.vectors, a, theirs.side.vectors, b);
        if (s > pair.names) offer(pair, s, ours.stems[at(a)], theirs.stems[at(b)], is_same);
      }
    }

    if (pair.shared != Shared::nothing) {
      pair.spelling = kSameWords;
      pair.is_contradicted = false;
    }
    if (pair.is_contradicted) pair.spelling = 0;
    pair.names = kEqualNames * std::min(pair.names + (1 - pair.names) * pair.spelling, 1.0F);
    if (ours.repeats_parent(pair.v) != theirs.repeats_parent(pair.y)) pair.names -= kOtherBranch;
    set_score(pair, kByModelAlone * pair.belief);
  }

  // Records two names as the pair's best if their similarity, after penalties, is the highest yet.
  static void offer(Pair& pair, float similarity, const Stems& a, const Stems& b, bool is_same) {
    pair.similarity = std::max(pair.similarity, similarity);
    const bool is_contradicted = !is_same && contradict(a, b);
    if (is_contradicted) {
      similarity -= kContradicted;
    } else if (!is_same && changes_subject(a, b)) {
      similarity -= kOtherSubject;
    }
    if (similarity <= pair.names) return;
    pair.names = similarity;
    pair.is_contradicted = is_contradicted;
  }

  // Assigns pairs greedily. If a higher-scoring pair also has one of a pair's nodes, the pair's
  // score is reduced by the difference between the two scores.
  void select(float least) {
    std::ranges::stable_sort(pairs_, std::greater{},
                             [](const Pair& pair) { return strength(pair); });
    chosen_.assign(at(source_.size()), {});
    partners_.assign(at(target_.size()), 0);
    std::vector<float> best_of_source(chosen_.size()), best_of_target(partners_.size());
    for (Pair pair : pairs_) {
      float &ours = best_of_source[at(pair.v)], &theirs = best_of_target[at(pair.y)];
      ours = std::max(ours, pair.score);
      theirs = std::max(theirs, pair.score);
      if (pair.score < least || chosen_[at(pair.v)].y > 0 || partners_[at(pair.y)] > 0) continue;
      if (pair.precedence == Precedence::none) pair.score -= std::max(ours, theirs) - pair.score;
      chosen_[at(pair.v)] = pair;
      partners_[at(pair.y)] = pair.v;
    }
  }

  // Whether the parents of a pair (`above` in the source, `over` in the target) are both matched,
  // but to unrelated nodes.
  [[nodiscard]] bool changes_branch(std::int32_t above, std::int32_t over) const {
    const std::int32_t image = chosen_[at(above)].y;
    return image > 0 && partners_[at(over)] > 0 && !target_.in_subtree(image, over) &&
           !target_.in_subtree(over, image);
  }

  // Scores each pair by how far the chosen pairs also match its parents, siblings and children.
  void add_support() {
    std::map<std::pair<std::int32_t, std::int32_t>, int> children;  // pairs, by their parents
    for (const Pair& pair : chosen_) {
      if (pair.y > 0) ++children[{source_[pair.v].parent, target_[pair.y].parent}];
    }
    const auto dice = [&](std::int32_t v, std::int32_t y, int own, int smoothing) {
      const auto found = children.find({v, y});
      if (found == children.end() || v == 0 || y == 0) return 0.0F;
      return 2 * static_cast<float>(found->second - own) /
             static_cast<float>(source_[v].children + target_[y].children + smoothing);
    };
    for (Pair& pair : pairs_) {
      const std::int32_t above = source_[pair.v].parent, over = target_[pair.y].parent;
      const float siblings = dice(above, over, chosen_[at(pair.v)].y == pair.y ? 1 : 0, 0);
      const float parents = over > 0 && chosen_[at(above)].y == over ? kByParent : 0;
      set_score(pair,
                parents + kByModel * pair.belief + kByChildren * dice(pair.v, pair.y, 0, 2) +
                    (kBySiblings + kByBoth * pair.belief) * siblings,
                changes_branch(above, over) ? kOtherBranch : 0);
    }
  }

  // Removes pairs that only their context supports, since a replaced leaf has the same context as
  // its successor. Names that differ must be similar, and about as similar as those of any rival
  // pair. This requirement is lowered when many pairs are renamed, as between languages.
  void remove_unfounded() {
    float pairs = 0, renamed = 0;
    for (const Pair& pair : chosen_) {
      if (pair.y == 0 || pair.score < kEquivalence) continue;
      ++pairs;
      renamed += pair.shared == Shared::nothing ? 1 : 0;
    }
    const float share = pairs > 0 ? renamed / pairs : 1;
    const float least = kNameFloor * (1 - share), margin = kRivalMargin * share * share;

    for (Pair& pair : chosen_) {
      if (pair.shared != Shared::nothing || pair.precedence == Precedence::confirmed) continue;
      const float own = pair.similarity + (1 - pair.similarity) * pair.spelling;
      const float rival = std::max(best_names_[0][at(pair.v)], best_names_[1][at(pair.y)]);
      if (own < least || own < rival - margin) pair.y = 0;
    }
  }

  // Removes the weaker of two pairs if their ancestor relation is opposite in the two hierarchies.
  void remove_inversions() {
    for (Pair& pair : chosen_) {
      for (std::int32_t u = source_[pair.v].parent; u > 0 && pair.y > 0; u = source_[u].parent) {
        Pair& upper = chosen_[at(u)];
        if (upper.y == 0 || !target_.in_subtree(pair.y, upper.y)) continue;
        Pair& weaker = strength(upper) < strength(pair) ? upper : pair;
        if (weaker.precedence != Precedence::confirmed) weaker.y = 0;
      }
    }
  }

  [[nodiscard]] static std::pair<Precedence, float> strength(const Pair& pair) {
    return {pair.precedence, pair.score};
  }

  // Grades a pair. A match on a name that several nodes share is exact only if the context
  // supports it.
  [[nodiscard]] Equivalence graded(const Pair& pair) const {
    const auto result = [&](bool is_exact, const char* reason) {
      return Equivalence{target_[pair.y].id, pair.score, is_exact, reason};
    };
    if (pair.shared == Shared::nothing) return result(false, "similar names");
    if (pair.shared == Shared::other_language) return result(false, "name in another language");
    if (pair.shared == Shared::related_synonym) return result(false, "related synonym");
    if (pair.precedence == Precedence::none && pair.score < kEqualNames)
      return result(false, "ambiguous name");
    if (pair.doubt == Doubt::ending) return result(false, "other ending");
    if (pair.doubt == Doubt::order) return result(false, "other word order");
    if (pair.doubt == Doubt::acronym) return result(false, "acronym");
    if (changes_branch(source_[pair.v].parent, target_[pair.y].parent)) {
      return result(false, "other branch");
    }
    return result(true, pair.shared == Shared::label ? "same label" : "same synonym");
  }

  const Tree &source_, &target_;
  std::array<std::vector<float>, 2> best_names_;  // the best similarity of each node on both sides
  // All proposed pairs, and the chosen pair of each source position (y = 0 if there is none).
  std::vector<Pair> pairs_, chosen_;
  std::vector<std::int32_t> partners_;  // the source of each target position, or 0
};

}  // namespace

std::vector<Equivalence> equivalences(const MatchSide& source, const MatchSide& target,
                                      const std::vector<RankedIds>& ranked,
                                      const MatchConstraints& given) {
  return Aligner(source, target, ranked, given).align();
}

}  // namespace spiraltorch::semantic
