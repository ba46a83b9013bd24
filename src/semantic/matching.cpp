#include "semantic/matching.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <numeric>
#include <unordered_map>

#include "base/long_call.hpp"
#include "hierarchy/sort_distinct.hpp"
#include "semantic/candidates.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/runtime/parallel.hpp"

// Finds the closest counterparts with a hidden Markov model on the source tree, whose states are
// the target's nodes. There are four transitions from the counterpart of a node's parent: to the
// same node, to one of its children, to any node below its parent, and to any node at all. Each
// node has a short list of states, so memory is linear. Inference is sum-product (Pearl 1988), and
// EM estimates the probabilities of the four transitions ("moves").
namespace spiraltorch::semantic {
namespace {

// The constants were chosen on the IAB and Shopify pairs of bench_semantic.py. The
// translation constants were chosen on German and Japanese in bench_published.py.

// Constants for similarities. An anchor is a pair of nodes that are each other's best match.
constexpr float kNameNgrams = 0.2F;      // share of n-grams in the similarity of names
constexpr float kAnchorContext = 0.25F;  // share of the surroundings in the search for anchors
constexpr float kAnchorName = 0.85F;     // the least similarity of an anchor's names
constexpr float kAnchorBonus = 0.4F;
// Scores within this margin count as a tie and give no anchor. Equal names also get it as a bonus.
constexpr float kTie = 0.01F;
// The similarity of the names of nodes that share a synonym or a translation. Equal labels have 1.
constexpr float kSharedSynonym = 0.95F;

// The lengths of a node's lists of states.
constexpr std::size_t kMostSimilar = 24, kInherited = 24, kExpanded = 4, kChildren = 12, kVoted = 8;
constexpr CandidateIndex::Counts kCompared{32, 12};  // candidates per node if both trees are large
constexpr std::int32_t kWidest = 256;  // the children of wider nodes are found by similarity alone

// The evidence for a state is exp(slope · (similarity − kNeutral)).
constexpr float kNeutral = 0.3F, kStaySlope = 12, kMoveSlope = 22;
// A target is penalised if another source node is more similar to it. The penalty is this factor
// times the difference in similarity.
constexpr float kTakenPenalty = 1.3F;
constexpr float kConfirmedOdds = 30;  // the odds of a confirmed counterpart over the runner-up
constexpr double kLeastShare = 0.01;  // minimum probability of a move, so that EM keeps all
constexpr int kRounds = 3;

// These bounds only prevent underflow.
constexpr float kLeastLogMove = -25;
constexpr double kLeastLogBelow = -30, kLeastMessage = 1e-30, kLeastBelief = 1e-12;

// A pair counts as a likely translation if its belief reaches the first value, and its belief times
// its similarity reaches the second.
constexpr double kTranslationBelief = 0.5, kTranslationScore = 0.3;
constexpr float kAlikeSpelling = 0.3F;  // names above this n-gram similarity look alike
// The sides differ in language if fewer than this fraction of the pairs look alike.
constexpr double kMostAlike = 0.6;
constexpr std::size_t kLeastTranslations = 100;
constexpr float kTranslationLift = 0.6F;  // translations are less similar than equal names

using RankedPositions = RankedIds;  // holds tree positions instead of ids

// Returns each node's context: the normalised sum of its path vector and its subtree's vector.
Tensor surroundings(const TreeSpace& space) {
  Tensor out = space.routes();
  std::vector<std::vector<float>> sums;  // by depth: sums of subtrees whose parent is pending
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

// For each source position, the targets that have one of its names in the same language, with the
// similarity that this gives. A node's vector blends all its names, and so hides an equal one.
using Namesakes = std::vector<std::vector<std::pair<std::int32_t, float>>>;
Namesakes namesakes_of(const MatchSide& from, const MatchSide& to) {
  std::unordered_map<NameKey, std::vector<std::int32_t>> owners;
  for (std::size_t row = 0; row < at(to.proper_names); ++row)
    owners[to.keys[row]].push_back(to.space.tree.position[at(to.texts.nodes[row])]);
  std::erase_if(owners, [](const auto& owner) { return owner.second.size() > kMostSimilar; });

  Namesakes out(from.rows.size());
  for (std::size_t row = 0; row < at(from.proper_names); ++row) {
    const std::int32_t v = from.space.tree.position[at(from.texts.nodes[row])];
    for (const std::int32_t y : owners[from.keys[row]]) {
      const Shared kind = shared_name(from, v, to, y);
      if (kind < Shared::synonym) continue;
      out[at(v)].emplace_back(y, kind == Shared::label ? 1 : kSharedSynonym);
    }
  }
  return out;
}

// The similarity of source and target nodes: the mean of the similarities of their names and of
// their surroundings. Anchors, which are each other's best match and have nearly the same name, get
// a bonus.
class PairSimilarity {
 public:
  PairSimilarity(const MatchSide& from, const MatchSide& to,
                 const std::vector<std::int32_t>& confirmed)
      : most_similar(at(from.space.tree.size())),
        best_of_target(at(to.space.tree.size()), -1),
        source_(from.space),
        target_(to.space),
        keys_{from.keys, to.keys},
        namesakes_(namesakes_of(from, to)),
        around_{surroundings(source_), surroundings(target_)},
        anchors_(most_similar.size()),
        partners_(best_of_target.size(), {-1, 0}) {
    const TreeSpace &source = source_, &target = target_;
    const bool is_exact = std::min(source.tree.size(), target.tree.size()) <= kMostExactNodes;
    if (!is_exact) {
      most_similar = CandidateIndex(target, {target.nodes.dense, around_[1]})
                         .search({source.nodes.dense, around_[0]}, source.nodes.sparse, kCompared);
      for (std::size_t v = 1; v < namesakes_.size(); ++v) {
        for (const auto& [y, similarity] : namesakes_[v]) {
          if (std::ranges::count(most_similar[v], y) == 0) most_similar[v].push_back(y);
        }
      }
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
          of_names(v, y, name_similarity(source.nodes, v, target.nodes, y)) < kAnchorName)
        y = 0;
      if (confirmed[at(v)] > 0 && y != confirmed[at(v)]) y = 0;
      if (y > 0) best_of_target[at(y)] = std::max(best_of_target[at(y)], (*this)(v, {&y, 1})[0]);
    }
  }

  [[nodiscard]] std::vector<float> operator()(std::int32_t v,
                                              std::span<const std::int32_t> targets) const {
    std::vector<float> out = scores(v, targets)[1];
    const NameKey own = keys_[0][at(source_.tree[v].id)];
    for (std::size_t i = 0; i < out.size(); ++i) {
      out[i] += targets[i] == anchors_[at(v)] ? kAnchorBonus : 0;
      // Reward equal names, because vectors may ignore signs and word order.
      out[i] += own != 0 && own == keys_[1][at(target_.tree[targets[i]].id)] ? kTie : 0;
    }
    return out;
  }

  std::vector<std::vector<std::int32_t>> most_similar;  // targets for each source node, best first
  std::vector<float> best_of_target;

 private:
  // Raises the similarity of two nodes' vectors if they share a name.
  [[nodiscard]] float of_names(std::int32_t v, std::int32_t y, float of_vectors) const {
    for (const auto& [node, similarity] : namesakes_[at(v)]) {
      if (node == y) return std::max(of_vectors, similarity);
    }
    return of_vectors;
  }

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
      std::tie(out[0][i], out[1][i]) =
          blended(of_names(v, y, names), dot(Rows(around_[0])[v], around[y]));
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
        for (const auto& [y, least] : namesakes_[at(first + i)])
          z[at(y)] = std::max(z[at(y)], least / (1 - kNameNgrams));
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

  // Compares source nodes only with their candidates in `most_similar`.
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

  // Returns the score used to find anchors, and the similarity.
  [[nodiscard]] static std::pair<float, float> blended(float names, float around) {
    return {(1 - kAnchorContext) * names + kAnchorContext * around, (names + around) / 2};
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
  std::array<std::span<const NameKey>, 2> keys_;
  Namesakes namesakes_;
  std::array<Tensor, 2> around_;
  std::vector<std::int32_t> anchors_;                     // the anchor of each source node, or 0
  std::vector<std::pair<float, std::int32_t>> partners_;  // the best source of each target node
};

class MatchModel {
 public:
  MatchModel(const MatchSide& source, const MatchSide& target,
             const std::vector<std::int32_t>& confirmed, float lift)
      : lift_(lift),
        source_(source.space.tree),
        target_(target.space.tree),
        similarity_(source, target, confirmed),
        confirmed_(confirmed),
        states_(at(source_.size())) {
    const LongCall call("match", std::int64_t{1 + 2 * kRounds} * (source_.size() - 1));
    states_[0].push_back({.belief = 1});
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
      for (std::size_t m = 0; m < shares_.size(); ++m)
        shares_[m] = (1 - 4 * kLeastShare) * used_[m] / total + kLeastShare;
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
    float stay = 0, move = 0;  // the state's evidence after staying, and after any other move
    double below = 1;          // the evidence from the source's subtree
    double belief = 0;
  };

  // Builds the state for target y, penalised if y is much more similar to another source node.
  [[nodiscard]] State state(std::int32_t y, float plain) const {
    const float s = plain + lift_ * (1 - plain);
    const float taken = (1 - lift_) * std::max(similarity_.best_of_target[at(y)] - plain, 0.0F);
    return {y, target_[y].parent, std::exp(kStaySlope * (s - kNeutral)),
            std::exp(std::max(kMoveSlope * (s - kNeutral - kTakenPenalty * taken), kLeastLogMove))};
  }

  // A confirmed counterpart is strong evidence rather than a constraint, because a node's children
  // often belong elsewhere than the node itself.
  void favour_confirmed(std::int32_t v) {
    std::vector<State>& states = states_[at(v)];
    State& given = *std::ranges::find(states, confirmed_[at(v)], &State::node);
    given.stay = kConfirmedOdds * std::ranges::max(states, {}, &State::stay).stay;
    given.move = kConfirmedOdds * std::ranges::max(states, {}, &State::move).move;
  }

  // Returns a node's candidate states: the most similar targets, the parent's likely counterparts
  // and their children, and the targets that the node's children suggest.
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

  // Sorts the nodes, and removes duplicates and the nameless root.
  [[nodiscard]] static std::vector<std::int32_t> distinct(std::vector<std::int32_t> nodes) {
    std::erase(nodes, 0);
    sort_distinct(nodes);
    return nodes;
  }

  // Returns a function that gives the weights of the four moves from target node x to a state. The
  // weights include the evidence from the state's subtree.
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
    double sum = kLeastMessage;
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
        state.below = std::exp(std::max(state.below - largest, kLeastLogBelow));
    }
  }

  // Updates v's beliefs from its parent's. `after_up` is false before the first upward pass, when
  // the parent's belief does not yet contain v's message.
  void pass_down(std::int32_t v, bool after_up) {
    check_interrupt();
    LongCall::step();
    std::vector<State>& states = states_[at(v)];
    for (State& to : states) to.belief = 0;
    for (const State& from : states_[at(source_[v].parent)]) {
      if (from.belief < kLeastBelief) continue;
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

std::vector<RankedIds> rankings(const MatchSide& source, const MatchSide& target,
                                const std::vector<std::int32_t>& confirmed, float lift) {
  const MatchModel model(source, target, confirmed, lift);
  std::vector<RankedIds> out;
  for (const std::int32_t v : source.space.tree.position) {
    RankedIds& ranked = out.emplace_back(model.ranking(v));
    if (const std::int32_t given = confirmed[at(v)]; given > 0) {
      for (auto& [node, score] : ranked) score = node == given ? 1 : 0;
      std::ranges::stable_sort(ranked, std::greater{}, &RankedIds::value_type::second);
    }
    for (auto& [node, score] : ranked) node = target.space.tree[node].id;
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
    if (belief < kTranslationBelief) continue;
    best[y] =
        std::max(best[y], {belief * name_similarity(source.vectors, id, target.vectors, y), id});
  }
  std::array<std::vector<std::int32_t>, 2> out;
  double alike = 0;
  for (const auto& [y, pair] : best) {
    if (pair.first < kTranslationScore) continue;
    out[0].push_back(pair.second);
    out[1].push_back(y);
    const SparseVector& ngrams = source.vectors.sparse[at(pair.second)];
    if (overlap(ngrams, target.vectors.sparse[at(y)]).product > kAlikeSpelling) ++alike;
  }
  const bool are_foreign = alike < kMostAlike * static_cast<double>(out[0].size());
  return out[0].size() >= kLeastTranslations && are_foreign ? out : decltype(out)();
}

}  // namespace

Shared equal_names(const MatchSide& ours, std::int32_t a, const MatchSide& theirs, std::int32_t b) {
  if (ours.keys[at(a)] == 0 || ours.keys[at(a)] != theirs.keys[at(b)]) return Shared::nothing;

  // The keys may be equal only through English stemming, although a name is not English.
  const NameLanguages &one = ours.languages[at(a)], &other = theirs.languages[at(b)];
  const auto is_foreign = [](const auto& x) { return !x.tags.empty() && !x.tags.contains("en"); };
  if ((is_foreign(one) || is_foreign(other)) &&
      differ_in_ending(ours.texts.texts[at(a)], theirs.texts.texts[at(b)])) {
    return Shared::nothing;
  }

  if (!one.agree(other)) return Shared::other_language;
  if (a >= ours.proper_names || b >= theirs.proper_names) return Shared::related_synonym;
  const bool are_labels = a == ours.texts.nodes[at(a)] && b == theirs.texts.nodes[at(b)];
  return are_labels ? Shared::label : Shared::synonym;
}

Shared shared_name(const MatchSide& ours, std::int32_t v, const MatchSide& theirs, std::int32_t y) {
  Shared best = Shared::nothing;
  for (const std::int32_t a : ours.rows[at(v)]) {
    for (const std::int32_t b : theirs.rows[at(y)])
      best = std::max(best, equal_names(ours, a, theirs, b));
  }
  return best;
}

float name_similarity(const TextVectors& a, std::int32_t i, const TextVectors& b, std::int32_t j) {
  return (1 - kNameNgrams) * dot(Rows(a.dense)[i], Rows(b.dense)[j]) +
         kNameNgrams * overlap(a.sparse[at(i)], b.sparse[at(j)]).product;
}

// Between languages, a ridge regression on the likely pairs corrects the source's vectors, and the
// trees are matched again (self-learning; Artetxe et al. 2017).
std::vector<RankedIds> match_trees(MatchSide& source, const MatchSide& target,
                                   const MatchConstraints& given, bool is_encoded) {
  std::vector<RankedIds> ranked = rankings(source, target, given.confirmed, 0);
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
    ranked = rankings(source, target, given.confirmed, kTranslationLift);
  }
  return ranked;
}

}  // namespace spiraltorch::semantic
