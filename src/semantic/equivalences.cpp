// One-to-one equivalences of two hierarchies. As in LogMap (Jiménez-Ruiz & Cuenca Grau 2011) and
// AML (Faria et al. 2013), names propose pairs, neighbours support them, and conflicts are removed.
#include <algorithm>
#include <map>

#include "semantic/matching.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::semantic {
namespace {

// Chosen on the sets of bench/bench_published.py. Evidence closes a fraction of the gap to 1.
constexpr float kEqualNames =
    0.95F;  // the highest similarity of names: context decides among namesakes
#define kSameWords K("SAME", 0.9F)
#define kAbbreviated K("ABBR", 0.7F)
#define kWithoutCommonWords K("GEN", 0.4F)
#define kOtherSubject K("SUBJ", 0.15F)
#define kOtherNumber K("NUM", 0.3F)
#define kOtherBranch K("BRANCH", 0.0F)
#define kByModel K("WH", 0.3F)
#define kByParent K("WP", 0.1F)
#define kByChildren K("WC", 0.4F)
#define kBySiblings K("WS", 0.2F)
#define kByBoth K("HS", 0.4F)
#define kLeastSupport K("LOW", 0.5F)
constexpr std::size_t kProposals = 16;  // for a node, by the tree model and by each spelling

using Stems = std::vector<std::u32string>;

std::u32string stem_of(std::u32string word) {
  if (word.size() > 4 && word.ends_with(U"ies")) return word.replace(word.size() - 3, 3, U"y");
  if (word.size() > 3 && word.ends_with(U's') && !word.ends_with(U"ss")) word.pop_back();
  if (word.size() > 3 && word.ends_with(U'e')) word.pop_back();
  return word;
}

Stems stems_of(std::string_view name) {
  Stems out;
  for (const std::u32string& word : split_words(name)) {
    if (word != U"of" && word != U"the" && word != U"and") out.push_back(stem_of(word));
  }
  return out;
}

std::u32string joined(Stems stems, bool is_sorted) {
  if (is_sorted) std::ranges::sort(stems);
  std::u32string out;
  for (const std::u32string& stem : stems) out += is_sorted ? stem + U' ' : stem;
  return out;
}

// What speaks against two similar names: "type 1" is not "type 2", and "hotel room" no "hotel".
float objection(const Stems& a, const Stems& b) {
  if (a.empty() || b.empty()) return 0;
  const auto lacks = [](const Stems& name, const Stems& other, bool only_numbers) {
    return std::ranges::any_of(other, [&](const std::u32string& word) {
      return (!only_numbers || word.find_first_of(U"0123456789") != word.npos) &&
             std::ranges::count(name, word) == 0;
    });
  };
  if (lacks(a, b, true) && lacks(b, a, true)) return kOtherNumber;
  return lacks(a, b, false) != lacks(b, a, false) && a.back() != b.back() ? kOtherSubject : 0;
}

// The names and synonyms of one side.
struct NameList {
  explicit NameList(const MatchSide& given) : side(given), rows(at(given.space.tree.size())) {
    for (std::int32_t row = 0; row < given.names; ++row) {
      rows[at(node_of(row))].push_back(row);
      stems.push_back(stems_of(given.texts.texts[at(row)]));
      for (const std::u32string& stem : stems.back()) ++counts[stem];
      if (joined(stems.back(), false).size() < 3) continue;  // "C" is not "C++"
      for (const bool is_sorted : {false, true})
        by_spelling[joined(stems.back(), is_sorted)].push_back(row);
    }
  }
  [[nodiscard]] std::int32_t node_of(std::int32_t row) const {
    return side.space.tree.position[at(side.texts.nodes[at(row)])];
  }
  // Whether it names the domain rather than a node, as "conference" does in "conference chair".
  [[nodiscard]] bool is_common(const std::u32string& stem) const {
    const auto found = counts.find(stem);
    return found != counts.end() && found->second > std::max<std::size_t>(3, stems.size() / 12);
  }

  const MatchSide& side;
  std::vector<std::vector<std::int32_t>> rows;  // by position
  std::vector<Stems> stems;                     // by row
  std::unordered_map<std::u32string, std::size_t> counts;
  std::unordered_map<std::u32string, std::vector<std::int32_t>> by_spelling;
};

bool has_acronym(std::string_view name) {
  const auto are_capitals = [](char a, char b) {
    return std::min(a, b) >= 'A' && std::max(a, b) <= 'Z';
  };
  return std::ranges::adjacent_find(name, are_capitals) != name.end();
}

// Calls found(row of `to`, evidence) for the names that spell this one in another way.
template <class Found>
void each_respelling(const Stems& name, const NameList& from, const NameList& to, Found found) {
  const auto look_up = [&](const Stems& variant, bool is_sorted, float evidence, bool is_acronym) {
    const auto same = to.by_spelling.find(joined(variant, is_sorted));
    if (same == to.by_spelling.end() || same->second.size() > kProposals) return;
    for (const std::int32_t row : same->second) {
      if (!is_acronym || has_acronym(to.side.texts.texts[at(row)])) found(row, evidence);
    }
  };
  for (const bool is_sorted : {false, true}) look_up(name, is_sorted, kSameWords, false);
  for (std::ptrdiff_t first = 0; first + 1 < std::ssize(name) && name.size() <= 12; ++first) {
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

class Aligner {
 public:
  Aligner(const MatchSide& source, const MatchSide& target, const std::vector<RankedIds>& ranked,
          const std::vector<std::int32_t>& confirmed)
      : source_(source.space.tree), target_(target.space.tree), confirmed_(confirmed) {
    std::map<std::pair<std::int32_t, std::int32_t>, Pair> proposed;
    const NameList ours(source), theirs(target);
    for (std::int32_t row = 0; row < source.names; ++row) {
      check_interrupt();
      each_respelling(ours.stems[at(row)], ours, theirs, [&](std::int32_t other, float evidence) {
        float& most = proposed[{ours.node_of(row), theirs.node_of(other)}].spelling;
        most = std::max(most, evidence);
      });
    }
    for (std::int32_t row = 0; row < target.names; ++row) {
      check_interrupt();
      each_respelling(theirs.stems[at(row)], theirs, ours, [&](std::int32_t other, float evidence) {
        float& most = proposed[{ours.node_of(other), theirs.node_of(row)}].spelling;
        most = std::max(most, evidence);
      });
    }
    for (std::size_t id = 0; id < ranked.size(); ++id) {
      for (const auto& [y, belief] :
           std::span(ranked[id]).first(std::min(kProposals, ranked[id].size())))
        proposed[{source_.position[id], target_.position[at(y)]}].belief =
            static_cast<float>(belief);
    }
    for (auto& [nodes, pair] : proposed) {
      std::tie(pair.v, pair.y) = nodes;
      if (confirmed[at(pair.v)] == 0 || is_confirmed(pair)) pairs_.push_back(pair);
    }
    parallel_for(std::ssize(pairs_), 256, [&](std::int64_t begin, std::int64_t end) {
      for (std::int64_t i = begin; i < end; ++i) compare_names(ours, theirs, pairs_[at(i)]);
    });
  }

  // For each source id its equivalent, if any. The scores do not depend on the threshold.
  std::vector<RankedIds> equivalences(double threshold) {
    for (int round = 0; round < K("ROUNDS", 2); ++round) {
      select();
      add_support();
    }
    select();
    remove_inversions();
    std::vector<RankedIds> out(source_.position.size());
    for (const Pair& pair : chosen_) {
      if (pair.y > 0 && pair.score >= threshold)
        out[at(source_[pair.v].id)] = {{target_[pair.y].id, pair.score}};
    }
    return out;
  }

 private:
  struct Pair {
    std::int32_t v = 0, y = 0;  // positions in the source and the target
    float spelling = 0, belief = 0, names = 0, score = 0;
  };
  [[nodiscard]] bool is_confirmed(const Pair& pair) const {
    return pair.y > 0 && confirmed_[at(pair.v)] == pair.y;
  }
  void set_score(Pair& pair, float evidence, float penalty = 0) const {
    pair.score = is_confirmed(pair)
                     ? 1
                     : pair.names + (1 - pair.names) * std::min(evidence, 0.95F) - penalty;
  }

  // Two nodes are as similar as their most similar names.
  void compare_names(const NameList& ours, const NameList& theirs, Pair& pair) const {
    for (const std::int32_t a : ours.rows[at(pair.v)]) {
      for (const std::int32_t b : theirs.rows[at(pair.y)]) {
        const float s = name_similarity(ours.side.vectors, a, theirs.side.vectors, b);
        if (s <= pair.names) continue;
        pair.names = std::max(pair.names, s - objection(ours.stems[at(a)], theirs.stems[at(b)]));
      }
    }
    pair.names = kEqualNames * std::min(pair.names + (1 - pair.names) * pair.spelling, 1.0F) /
                 K("DIV", 1.0F);
    set_score(pair, pair.belief / 2);
  }

  // Greedy assignment. A pair loses the margin by which a better one has taken one of its nodes.
  void select() {
    std::ranges::stable_sort(pairs_, std::greater{}, &Pair::score);
    chosen_.assign(at(source_.size()), {});
    partners_.assign(at(target_.size()), 0);
    std::vector<float> best_of_source(chosen_.size()), best_of_target(partners_.size());
    for (Pair pair : pairs_) {
      float &ours = best_of_source[at(pair.v)], &theirs = best_of_target[at(pair.y)];
      ours = std::max(ours, pair.score);
      theirs = std::max(theirs, pair.score);
      if (pair.score < kLeastSupport || chosen_[at(pair.v)].y > 0 || partners_[at(pair.y)] > 0)
        continue;
      pair.score -= K("COMP", 1.0F) * (std::max(ours, theirs) - pair.score);
      chosen_[at(pair.v)] = pair;
      partners_[at(pair.y)] = pair.v;
    }
  }

  // Whether both nodes are below parents that are equivalent to unrelated nodes.
  [[nodiscard]] bool changes_branch(std::int32_t above, std::int32_t over) const {
    const std::int32_t image = chosen_[at(above)].y;
    return image > 0 && partners_[at(over)] > 0 && !target_.in_subtree(image, over) &&
           !target_.in_subtree(over, image);
  }

  // Scores each pair by how well the chosen pairs join its parents, siblings and children.
  void add_support() {
    std::map<std::pair<std::int32_t, std::int32_t>, std::int32_t>
        children;  // chosen pairs, by their parents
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

  // If a node is below another one and its equivalent above the other's, the weaker pair is
  // removed.
  void remove_inversions() {
    for (Pair& pair : chosen_) {
      for (std::int32_t u = source_[pair.v].parent; u > 0 && pair.y > 0; u = source_[u].parent) {
        Pair& upper = chosen_[at(u)];
        if (upper.y == 0 || !target_.in_subtree(pair.y, upper.y)) continue;
        Pair& weaker = upper.score < pair.score ? upper : pair;
        if (!is_confirmed(weaker)) weaker.y = 0;
      }
    }
  }

  const Tree &source_, &target_;
  const std::vector<std::int32_t>& confirmed_;
  std::vector<Pair> pairs_, chosen_;    // all proposals; and one for each source position, or y = 0
  std::vector<std::int32_t> partners_;  // of each target position, or 0
};

}  // namespace

std::vector<RankedIds> equivalences(const MatchSide& source, const MatchSide& target,
                                    const std::vector<RankedIds>& ranked,
                                    const std::vector<std::int32_t>& confirmed, double threshold) {
  return Aligner(source, target, ranked, confirmed).equivalences(threshold);
}

}  // namespace spiraltorch::semantic
