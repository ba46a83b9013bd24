#include "semantic/matching.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <numeric>

#include "base/long_call.hpp"
#include "semantic/candidates.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/runtime/parallel.hpp"

// From its parent's counterpart a node stays, steps to a child, moves within the subtree of that
// counterpart's parent, or jumps anywhere. Each node has a short list of states, so memory is
// linear. Inference is sum-product (Pearl 1988), and EM sets the shares of the four moves.
namespace spiraltorch::semantic {
namespace {

constexpr float kNameNgrams = 0.2F;  // share of n-grams in the similarity of names
constexpr float kAnchorName = 0.85F, kAnchorBonus = 0.4F, kTie = 0.01F;
constexpr std::size_t kMostSimilar = 24, kInherited = 24, kExpanded = 4, kChildren = 12, kVoted = 8;
constexpr CandidateIndex::Counts kCompared{32, 12};  // with a node, where both trees are large
constexpr std::int32_t kWidest = 256;  // the children of wider nodes are found by similarity alone
constexpr float kConfirmedOdds = 30;   // of a confirmed counterpart against the best other
constexpr int kRounds = 3;
constexpr std::size_t kLeastTranslations = 100;
constexpr float kTranslationLift = 0.6F;  // translations are less similar than equal names

using RankedPositions = RankedIds;  // the same, by positions in a tree

// Of row i of `a` and row j of `b`; at most 1.
float name_similarity(const TextVectors& a, std::int32_t i, const TextVectors& b, std::int32_t j) {
  return (1 - kNameNgrams) * dot(Rows(a.dense)[i], Rows(b.dense)[j]) +
         kNameNgrams * overlap(a.sparse[at(i)], b.sparse[at(j)]).product;
}

// The unit sum of a node's route and its subtree.
Tensor surroundings(const TreeSpace& space) {
  Tensor out = space.routes();
  std::vector<std::vector<float>> sums;  // by depth: of the subtrees whose parent is yet to come
  for (std::int32_t v = space.tree.size() - 1; v > 0; --v) {
    const std::size_t depth = at(space.tree[v].depth);
    sums.resize(std::max(sums.size(), depth + 1), std::vector<float>(at(out.cols())));
    std::vector<float>& subtree = sums[depth];
    add_scaled(subtree, Rows(space.nodes.dense)[v]);
    add_scaled(sums[depth - 1], subtree);
    normalize(subtree);
    add_scaled(Rows(out)[v], subtree);
    std::ranges::fill(subtree, 0.0F);
  }
  normalize_rows(out);
  return out;
}

// The similarity of source and target nodes: half their names, half their surroundings. Anchors,
// which are mutually best and have nearly the same name, get a bonus.
class PairSimilarity {
 public:
  PairSimilarity(const TreeSpace& source, const TreeSpace& target,
                 const std::vector<std::int32_t>& confirmed)
      : most_similar(at(source.tree.size())),
        best_of_target(at(target.tree.size()), -1),
        source_(source),
        target_(target),
        around_{surroundings(source), surroundings(target)},
        anchors_(at(source.tree.size())),
        partners_(at(target.tree.size()), {-1, 0}) {
    const bool is_exact = std::min(source.tree.size(), target.tree.size()) <= kMostExactNodes;
    if (!is_exact) {
      most_similar = CandidateIndex(target, {target.nodes.dense, around_[1]})
                         .search({source.nodes.dense, around_[0]}, source.nodes.sparse, kCompared);
    }
    const LongCall call("compare nodes", source.tree.size());
    const std::int64_t block = block_rows(is_exact ? target.tree.size() : 1);
    for (std::int64_t first = 1; first < source.tree.size(); first += block) {
      check_interrupt();
      const Slice rows{first, std::min<std::int64_t>(first + block, source.tree.size())};
      is_exact ? compare(rows) : compare_candidates(rows);
      LongCall::step(block);
    }
    for (std::int32_t v = 1; v < source.tree.size(); ++v) {
      std::int32_t& y = anchors_[at(v)];
      if (partners_[at(y)].second != v ||
          name_similarity(source.nodes, v, target.nodes, y) < kAnchorName)
        y = 0;
      if (confirmed[at(v)] > 0 && y != confirmed[at(v)]) y = 0;
      if (y > 0) best_of_target[at(y)] = std::max(best_of_target[at(y)], (*this)(v, {&y, 1})[0]);
    }
  }

  [[nodiscard]] std::vector<float> operator()(std::int32_t v,
                                              std::span<const std::int32_t> targets) const {
    std::vector<float> out = scores(v, targets)[1];
    for (std::size_t i = 0; i < out.size(); ++i)
      out[i] += targets[i] == anchors_[at(v)] ? kAnchorBonus : 0;
    return out;
  }

  std::vector<std::vector<std::int32_t>> most_similar;  // of each source node, best first
  std::vector<float> best_of_target;

 private:
  // For each target, the two results of `blended`.
  using Scores = std::array<std::vector<float>, 2>;
  [[nodiscard]] Scores scores(std::int32_t v, std::span<const std::int32_t> targets) const {
    const NgramQuery ngrams(source_.nodes.sparse[at(v)]);
    const Rows ours(source_.nodes.dense), theirs(target_.nodes.dense), around(around_[1]);
    Scores out{std::vector<float>(targets.size()), std::vector<float>(targets.size())};
    for (std::size_t i = 0; i < targets.size(); ++i) {
      const std::int32_t y = targets[i], ahead = targets[std::min(i + 1, targets.size() - 1)];
      for (const Rows& rows : {theirs, around}) prefetch(rows[ahead]);
      prefetch(std::span(target_.nodes.sparse[at(ahead)]));
      const float names = (1 - kNameNgrams) * dot(ours[v], theirs[y]) +
                          kNameNgrams * ngrams.dot(target_.nodes.sparse[at(y)]);
      std::tie(out[0][i], out[1][i]) = blended(names, dot(Rows(around_[0])[v], around[y]));
    }
    return out;
  }

  void compare(const Slice& rows) {
    const Tensor names =
        ops::matmul(source_.nodes.dense.slice(rows, {}), target_.nodes.dense, false, true);
    const Tensor around = ops::matmul(around_[0].slice(rows, {}), around_[1], false, true);
    const Rows for_anchors(names), similarity(around);  // computed in place
    const auto first = static_cast<std::int32_t>(*rows.start);
    parallel_for(names.rows(), 4, [&](std::int64_t begin, std::int64_t end) {
      for (std::int64_t i = begin; i < end; ++i) {
        const std::span<float> z = for_anchors[i], s = similarity[i];
        target_.index.add_products(source_.nodes.sparse[at(first + i)],
                                   kNameNgrams / (1 - kNameNgrams), z);
        for (std::size_t y = 0; y < z.size(); ++y) {
          std::tie(z[y], s[y]) = blended((1 - kNameNgrams) * z[y], s[y]);
        }
        z[0] = s[0] = -2;
        most_similar[at(first + i)] = best_positions(s, std::min(kMostSimilar, s.size() - 1));
        anchors_[at(first + i)] = std::max(clear_best(z), 0);
      }
    });
    parallel_for(names.cols(), 4096, [&](std::int64_t begin, std::int64_t end) {
      for (std::int32_t i = 0; i < names.rows(); ++i) {
        const std::span<float> z = for_anchors[i], s = similarity[i];
        for (std::size_t y = at(begin); y < at(end); ++y) offer(first + i, y, z[y], s[y]);
      }
    });
  }

  // The same for the candidates in `most_similar` alone.
  void compare_candidates(const Slice& rows) {
    const auto first = static_cast<std::int32_t>(*rows.start);
    std::vector<Scores> all(at(*rows.stop - first));
    parallel_for(std::ssize(all), 16, [&](std::int64_t begin, std::int64_t end) {
      for (auto v = static_cast<std::int32_t>(first + begin); v < first + end; ++v)
        all[at(v - first)] = scores(v, most_similar[at(v)]);
    });
    for (std::int32_t v = first; const auto& [z, s] : all) {
      const std::vector<std::int32_t> nodes =
          std::exchange(most_similar[at(v)], best_positions(s, kMostSimilar));
      for (std::int32_t& i : most_similar[at(v)]) i = nodes[at(i)];
      if (const std::int32_t i = clear_best(z); i >= 0) anchors_[at(v)] = nodes[at(i)];
      for (std::size_t i = 0; i < nodes.size(); ++i) offer(v, at(nodes[i]), z[i], s[i]);
      ++v;
    }
  }

  // The score that finds anchors, and the similarity.
  [[nodiscard]] static std::pair<float, float> blended(float names, float around) {
    return {0.75F * names + 0.25F * around, (names + around) / 2};
  }
  // The position of the best of two or more scores, or -1 for a tie.
  [[nodiscard]] static std::int32_t clear_best(std::span<const float> scores) {
    const std::vector<std::int32_t> best = best_positions(scores, 2);
    return scores[at(best[0])] - scores[at(best[1])] > kTie ? best[0] : -1;
  }
  void offer(std::int32_t v, std::size_t y, float for_anchors, float similarity) {
    best_of_target[y] = std::max(best_of_target[y], similarity);
    if (for_anchors > partners_[y].first) partners_[y] = {for_anchors, v};
  }

  const TreeSpace &source_, &target_;
  std::array<Tensor, 2> around_;
  std::vector<std::int32_t> anchors_;                     // of each source node, or 0
  std::vector<std::pair<float, std::int32_t>> partners_;  // the best source of each target node
};

class MatchModel {
 public:
  MatchModel(const TreeSpace& source, const TreeSpace& target,
             const std::vector<std::int32_t>& confirmed, float lift)
      : lift_(lift),
        source_(source.tree),
        target_(target.tree),
        similarity_(source, target, confirmed),
        confirmed_(confirmed),
        states_(at(source_.size())) {
    const LongCall call("match", std::int64_t{1 + 2 * kRounds} * (source_.size() - 1));
    states_[0] = {{.belief = 1}};
    for (std::int32_t v = 1; v < source_.size(); ++v) {
      const std::vector<std::int32_t> nodes = candidates(v);
      states_[at(v)].reserve(nodes.size());
      for (std::size_t i = 0; const float s : similarity_(v, nodes))
        states_[at(v)].push_back(state(nodes[i++], s));
      if (confirmed_[at(v)] > 0) favour_confirmed(v);
      pass_down(v, false);
    }
    for (int round = 0; round < kRounds; ++round) {
      pass_up();
      used_ = {};
      for (std::int32_t v = 1; v < source_.size(); ++v) pass_down(v, true);
      const double total = std::accumulate(used_.begin(), used_.end(), 0.0);
      for (std::size_t m = 0; m < shares_.size(); ++m) shares_[m] = 0.96 * used_[m] / total + 0.01;
    }
  }

  [[nodiscard]] RankedPositions ranking(std::int32_t v) const {
    RankedPositions out;
    for (const State& state : states_[at(v)]) out.emplace_back(state.node, state.belief);
    std::ranges::stable_sort(out, std::greater{}, &RankedPositions::value_type::second);
    return out;
  }

 private:
  using Moves = std::array<double, 4>;
  struct State {
    std::int32_t node = 0, parent = 0;
    float stay = 0, move = 0;  // the evidence for it after staying and after any other move
    double below = 1;          // the evidence from the source's subtree
    double belief = 0;
  };

  // A target that is much more similar to another source node is taken.
  [[nodiscard]] State state(std::int32_t y, float plain) const {
    const float s = plain + lift_ * (1 - plain);
    const float taken = (1 - lift_) * std::max(similarity_.best_of_target[at(y)] - plain, 0.0F);
    return {y, target_[y].parent, std::exp(12 * (s - 0.3F)),
            std::exp(std::max(22 * (s - 0.3F - 1.3F * taken), -25.0F))};
  }

  // A confirmed counterpart is evidence and no constraint, because a node's children often belong
  // elsewhere than the node itself.
  void favour_confirmed(std::int32_t v) {
    std::vector<State>& states = states_[at(v)];
    State& given = *std::ranges::find(states, confirmed_[at(v)], &State::node);
    given.stay = kConfirmedOdds * std::ranges::max(states, {}, &State::stay).stay;
    given.move = kConfirmedOdds * std::ranges::max(states, {}, &State::move).move;
  }

  // The most similar targets; the parent's likely counterparts and their children; and what the
  // children suggest.
  [[nodiscard]] std::vector<std::int32_t> candidates(std::int32_t v) const {
    std::vector<std::int32_t> out = similarity_.most_similar[at(v)];
    out.push_back(confirmed_[at(v)]);
    const auto add_best = [&](const std::vector<std::int32_t>& nodes, std::size_t count) {
      for (const std::int32_t i : best_positions(similarity_(v, nodes), count))
        out.push_back(nodes[at(i)]);
    };
    const RankedPositions above = ranking(source_[v].parent);
    std::vector<std::int32_t> children, voted;
    for (std::size_t i = 0; i < std::min(kInherited, above.size()); ++i) {
      const std::int32_t x = above[i].first;
      out.push_back(x);
      if (i >= kExpanded || target_[x].children > kWidest) continue;
      target_.each_child(x, [&](std::int32_t y) { children.push_back(y); });
    }
    source_.each_child(v, [&](std::int32_t child) {
      const std::int32_t given = confirmed_[at(child)];
      const std::int32_t y = given > 0 ? given : similarity_.most_similar[at(child)][0];
      voted.insert(voted.end(), {y, target_[y].parent});
    });
    add_best(children, kChildren);
    add_best(distinct(std::move(voted)), kVoted);
    return distinct(std::move(out));
  }

  // Without the nameless root.
  [[nodiscard]] static std::vector<std::int32_t> distinct(std::vector<std::int32_t> nodes) {
    std::erase(nodes, 0);
    std::ranges::sort(nodes);
    nodes.erase(std::unique(nodes.begin(), nodes.end()), nodes.end());
    return nodes;
  }

  // A function that gives the weight of each move from x to a state, with the evidence below that.
  [[nodiscard]] auto moves_from(std::int32_t x) const {
    const std::int32_t above = target_[x].parent, size = target_[above].size;
    const Moves each{shares_[0], shares_[1] / std::max(target_[x].children, 1), shares_[2] / size,
                     shares_[3] / target_.size()};
    return [=](const State& to) -> Moves {
      const double moved = to.move * to.below;
      return {to.node == x ? each[0] * to.stay * to.below : 0, to.parent == x ? each[1] * moved : 0,
              at(to.node - above) < at(size) ? each[2] * moved : 0, each[3] * moved};
    };
  }

  [[nodiscard]] double message(std::int32_t v, std::int32_t x) const {
    const auto moves = moves_from(x);
    double sum = 1e-30;
    for (const State& to : states_[at(v)]) {
      const Moves m = moves(to);
      sum += m[0] + m[1] + m[2] + m[3];
    }
    return sum;
  }

  void pass_up() {
    for (std::int32_t v = source_.size() - 1; v > 0; --v) {
      check_interrupt();
      LongCall::step();
      double largest = -HUGE_VAL;
      for (State& state : states_[at(v)]) {
        state.below = 0;
        source_.each_child(
            v, [&](std::int32_t c) { state.below += std::log(message(c, state.node)); });
        largest = std::max(largest, state.below);
      }
      for (State& state : states_[at(v)])
        state.below = std::exp(std::max(state.below - largest, -30.0));
    }
  }

  // Before the first upward pass the parent's belief does not contain this node's message yet.
  void pass_down(std::int32_t v, bool after_up) {
    check_interrupt();
    LongCall::step();
    std::vector<State>& states = states_[at(v)];
    for (State& to : states) to.belief = 0;
    for (const State& from : states_[at(source_[v].parent)]) {
      if (from.belief < 1e-12) continue;
      const double weight = after_up ? from.belief / message(v, from.node) : from.belief;
      const auto moves = moves_from(from.node);
      for (State& to : states) {
        const Moves m = moves(to);
        for (std::size_t i = 0; i < m.size(); ++i) {
          to.belief += weight * m[i];
          used_[i] += weight * m[i];
        }
      }
    }
    double total = 0;
    for (const State& to : states) total += to.belief;
    for (State& to : states) to.belief /= total;
  }

  float lift_;  // how far all similarities are raised towards 1
  const Tree &source_, &target_;
  PairSimilarity similarity_;
  const std::vector<std::int32_t>& confirmed_;
  std::vector<std::vector<State>> states_;
  Moves shares_{0.25, 0.25, 0.25, 0.25}, used_{};
};

std::vector<RankedIds> rankings(const TreeSpace& source, const TreeSpace& target,
                                const std::vector<std::int32_t>& confirmed, float lift) {
  const MatchModel model(source, target, confirmed, lift);
  std::vector<RankedIds> out;
  for (const std::int32_t v : source.tree.position) {
    out.push_back(confirmed[at(v)] > 0 ? RankedIds{{confirmed[at(v)], 1}} : model.ranking(v));
    for (auto& [node, score] : out.back()) node = target.tree[node].id;
  }
  return out;
}

// The ids of likely one-to-one pairs, if there are enough and most are spelled differently.
std::array<std::vector<std::int32_t>, 2> translations(const MatchSide& source,
                                                      const MatchSide& target,
                                                      const std::vector<RankedIds>& ranked) {
  std::map<std::int32_t, std::pair<double, std::int32_t>> best;  // by target
  for (std::int32_t id = 0; id < std::ssize(ranked); ++id) {
    const auto [y, belief] = ranked[at(id)][0];
    if (belief < 0.5) continue;
    best[y] =
        std::max(best[y], {belief * name_similarity(source.vectors, id, target.vectors, y), id});
  }
  std::array<std::vector<std::int32_t>, 2> out;
  std::size_t alike = 0;
  for (const auto& [y, pair] : best) {
    if (pair.first < 0.3) continue;
    out[0].push_back(pair.second);
    out[1].push_back(y);
    const SparseVector& ngrams = source.vectors.sparse[at(pair.second)];
    if (overlap(ngrams, target.vectors.sparse[at(y)]).product > 0.3F) ++alike;
  }
  return out[0].size() >= kLeastTranslations && 5 * alike < 3 * out[0].size() ? out
                                                                              : decltype(out)();
}

// One-to-one equivalences of two hierarchies. As in LogMap (Jiménez-Ruiz & Cuenca Grau 2011) and
// AML (Faria et al. 2013), names propose pairs, neighbours support them, and conflicts are removed.

// Chosen on the sets of bench/bench_published.py. Evidence closes a fraction of the gap to 1.
constexpr float kEqualNames = 0.95F;  // below 1, so that context decides among namesakes
constexpr float kSameWords = 0.9F, kAbbreviated = 0.8F, kWithoutCommonWords = 0.4F;
constexpr float kByModel = 0.3F, kByParent = 0.1F, kByChildren = 0.4F;
constexpr float kBySiblings = 0.2F, kByBoth = 0.4F;  // the second, if the model agrees
constexpr float kOtherSubject = 0.25F, kOtherNumber = 0.3F, kOtherBranch = 0.15F;  // penalties
constexpr float kLeastSupport = 0.5F;   // weaker pairs do not support others
constexpr std::size_t kProposals = 16;  // for a node, by the tree model and by each spelling

using Stems = std::vector<std::u32string>;

std::u32string stem_of(std::u32string word) {
  if (word.size() > 4 && word.ends_with(U"ies")) return word.replace(word.size() - 3, 3, U"y");
  if (word.size() > 3 && word.ends_with(U's') && !word.ends_with(U"ss")) word.pop_back();
  if (word.size() > 3 && word.ends_with(U'e') && word.find_last_of(U"sxzho") == word.size() - 2)
    word.pop_back();
  return word;
}

Stems stems_of(std::string_view name) {
  Stems out;
  for (const std::u32string& word : split_words(name)) {
    if (word != U"of" && word != U"the" && word != U"and") out.push_back(stem_of(word));
  }
  if (name.ends_with('+') || name.ends_with('#')) out.emplace_back(1, char32_t(name.back()));
  return out;
}

std::u32string joined(Stems stems, bool is_sorted) {
  if (is_sorted) std::ranges::sort(stems);
  std::u32string out;
  for (const std::u32string& stem : stems) out += is_sorted ? stem + U' ' : stem;
  return out;
}

// What speaks against two similar names: "type 1" is not "type 2", "C" not "C++", "non-stick" not
// "stick", and "hotel room" no "hotel".
float objection(const Stems& a, const Stems& b) {
  if (a.empty() || b.empty()) return 0;
  const auto lacking = [&](bool (*counts)(const std::u32string&)) {  // how many of both lack a word
    const auto lacks = [&](const Stems& name, const Stems& other) {
      return std::ranges::any_of(other, [&](const std::u32string& word) {
        return counts(word) && std::ranges::count(name, word) == 0;
      });
    };
    return int{lacks(a, b)} + int{lacks(b, a)};
  };
  const auto is_numbering = [](const std::u32string& word) {
    return (word.size() == 1 && word[0] < 0x80) || word.find_first_of(U"0123456789") != word.npos;
  };
  const auto is_mark = [](const std::u32string& word) {
    return word == U"non" || word == U"not" || word == U"+" || word == U"#";
  };
  if (lacking(is_numbering) == 2 || lacking(is_mark) > 0) return kOtherNumber;
  const bool is_part = lacking([](const std::u32string&) { return true; }) == 1;
  return is_part && a.back() != b.back() ? kOtherSubject : 0;
}

bool has_acronym(std::string_view name) {
  const auto are_capitals = [](char a, char b) {
    return std::min(a, b) >= 'A' && std::max(a, b) <= 'Z';
  };
  return std::ranges::adjacent_find(name, are_capitals) != name.end();
}

// The names and synonyms of one side.
struct NameList {
  explicit NameList(const MatchSide& given) : side(given), rows(at(given.space.tree.size())) {
    for (std::int32_t row = 0; row < given.names; ++row) {
      rows[at(node_of(row))].push_back(row);
      stems.push_back(stems_of(given.texts.texts[at(row)]));
      for (const std::u32string& stem : stems.back()) ++counts[stem];
      const std::size_t least = has_acronym(given.texts.texts[at(row)]) ? 2 : 3;
      if (joined(stems.back(), false).size() < least) continue;
      for (const bool is_sorted : {false, true})
        by_spelling[joined(stems.back(), is_sorted)].push_back(row);
    }
  }
  [[nodiscard]] std::int32_t node_of(std::int32_t row) const {
    return side.space.tree.position[at(side.texts.nodes[at(row)])];
  }
  // As an instance "density" below its class "Density" does.
  [[nodiscard]] bool repeats_parent(std::int32_t v) const {
    const Tree& tree = side.space.tree;
    return tree[v].parent > 0 && stems[at(tree[v].id)] == stems[at(tree[tree[v].parent].id)];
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

// Calls found(position in `to`, evidence) for the names that spell this one in another way.
template <class Found>
void each_respelling(const Stems& name, const NameList& from, const NameList& to, Found found) {
  const auto look_up = [&](const Stems& variant, bool is_sorted, float evidence, bool is_acronym) {
    const auto same = to.by_spelling.find(joined(variant, is_sorted));
    if (same == to.by_spelling.end() || same->second.size() > kProposals) return;
    for (const std::int32_t row : same->second) {
      if (!is_acronym || has_acronym(to.side.texts.texts[at(row)]))
        found(to.node_of(row), evidence);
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
    const LongCall call("compare spellings", source.names + target.names);
    const NameList ours(source), theirs(target);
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
    for (int round = 0; round < 2; ++round) {
      select(kLeastSupport);
      add_support();
    }
    select(0);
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
    bool is_contradicted = false;  // by the names, which their surroundings cannot outweigh
  };
  [[nodiscard]] bool is_confirmed(const Pair& pair) const {
    return pair.y > 0 && confirmed_[at(pair.v)] == pair.y;
  }
  void set_score(Pair& pair, float evidence, float penalty = 0) const {
    if (pair.is_contradicted) evidence = 0;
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
        const float penalty = objection(ours.stems[at(a)], theirs.stems[at(b)]);
        if (s - penalty <= pair.names) continue;
        pair.names = s - penalty;
        pair.is_contradicted = penalty == kOtherNumber;
      }
    }
    pair.names = kEqualNames * std::min(pair.names + (1 - pair.names) * pair.spelling, 1.0F);
    if (ours.repeats_parent(pair.v) != theirs.repeats_parent(pair.y)) pair.names -= kOtherBranch;
    set_score(pair, pair.belief / 2);
  }

  // Greedy assignment. A pair loses the margin by which a better one has taken one of its nodes.
  void select(float least) {
    std::ranges::stable_sort(pairs_, std::greater{}, &Pair::score);
    chosen_.assign(at(source_.size()), {});
    partners_.assign(at(target_.size()), 0);
    std::vector<float> best_of_source(chosen_.size()), best_of_target(partners_.size());
    for (Pair pair : pairs_) {
      float &ours = best_of_source[at(pair.v)], &theirs = best_of_target[at(pair.y)];
      ours = std::max(ours, pair.score);
      theirs = std::max(theirs, pair.score);
      if (pair.score < least || chosen_[at(pair.v)].y > 0 || partners_[at(pair.y)] > 0) continue;
      pair.score -= std::max(ours, theirs) - pair.score;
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

  // Removes the weaker of two pairs if one is below the other on one side and above on the other.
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

// Between languages, a ridge regression on the likely pairs corrects the source's vectors, and the
// trees are matched again (self-learning; Artetxe et al. 2017).
std::vector<RankedIds> match_trees(MatchSide& source, const MatchSide& target,
                                   const std::vector<std::int32_t>& confirmed, bool is_encoded,
                                   std::optional<double> threshold) {
  std::vector<RankedIds> ranked = rankings(source.space, target.space, confirmed, 0);
  const Tensor original = source.vectors.dense;
  for (int round = 0; is_encoded && round < kRounds; ++round) {
    const auto [from, to] = translations(source, target, ranked);
    if (from.empty()) break;
    source.vectors.dense = original;
    const Tensor x = source.vectors.select(from).dense;
    const Tensor errors = target.vectors.select(to).dense.sub(x);
    const Tensor offset = errors.mean(Axis::rows);
    const Tensor slope = ops::matmul(ridge_inverse(ops::matmul(x, x, true)),
                                     ops::matmul(x, errors.sub(offset), true));
    source.vectors.dense = original.add(ops::matmul(original, slope)).add(offset);
    normalize_rows(source.vectors.dense);
    source.space = TreeSpace(source.space.tree, source.texts, source.vectors);
    ranked = rankings(source.space, target.space, confirmed, kTranslationLift);
  }
  return threshold ? Aligner(source, target, ranked, confirmed).equivalences(*threshold) : ranked;
}

}  // namespace spiraltorch::semantic
