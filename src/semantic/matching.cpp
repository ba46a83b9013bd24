#include "semantic/matching.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <numeric>

#include "base/long_call.hpp"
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
constexpr std::int32_t kWidest = 256;  // the children of wider nodes are found by similarity alone
constexpr float kConfirmedOdds = 30;   // of a confirmed counterpart against the best other
constexpr int kRounds = 3;
constexpr std::size_t kLeastTranslations = 100;

using RankedPositions = RankedIds;  // the same, by positions in a tree

// The unit sum of a node's route and its subtree.
Tensor surroundings(const TreeSpace& space) {
  Tensor out = space.nodes.dense.clone();
  const Rows rows(out), routes(space.routes);
  for (std::int32_t v = space.tree.size() - 1; v > 0; --v)
    add_scaled(rows[space.tree[v].parent], rows[v]);
  normalize_rows(out);
  for (std::int32_t v = 0; v < space.tree.size(); ++v) add_scaled(rows[v], routes[v]);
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
    const LongCall call("match", source.tree.size());
    const std::int64_t block = block_rows(target.tree.size());
    for (std::int64_t first = 1; first < source.tree.size(); first += block) {
      check_interrupt();
      compare({first, std::min<std::int64_t>(first + block, source.tree.size())});
      LongCall::step(block);
    }
    for (std::int32_t v = 1; v < source.tree.size(); ++v) {
      std::int32_t& y = anchors_[at(v)];
      if (partners_[at(y)].second != v || of_names(v, y) < kAnchorName) y = 0;
      if (confirmed[at(v)] > 0 && y != confirmed[at(v)]) y = 0;
      if (y > 0) best_of_target[at(y)] = std::max(best_of_target[at(y)], (*this)(v, y));
    }
  }

  [[nodiscard]] float operator()(std::int32_t v, std::int32_t y) const {
    return (of_names(v, y) + dot(Rows(around_[0])[v], Rows(around_[1])[y])) / 2 +
           (anchors_[at(v)] == y ? kAnchorBonus : 0);
  }

  std::vector<std::vector<std::int32_t>> most_similar;  // of each source node, best first
  std::vector<float> best_of_target;

 private:
  [[nodiscard]] float of_names(std::int32_t v, std::int32_t y) const {
    return name_similarity(source_.nodes, v, target_.nodes, y);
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
          const float name = (1 - kNameNgrams) * z[y];
          z[y] = 0.75F * name + 0.25F * s[y];
          s[y] = (name + s[y]) / 2;
        }
        z[0] = s[0] = -2;
        most_similar[at(first + i)] = best_positions(s, std::min(kMostSimilar, s.size() - 1));
        const std::vector<std::int32_t> best = best_positions(z, 2);
        anchors_[at(first + i)] = z[at(best[0])] - z[at(best[1])] > kTie ? best[0] : 0;
      }
    });
    parallel_for(names.cols(), 4096, [&](std::int64_t begin, std::int64_t end) {
      for (std::int32_t i = 0; i < names.rows(); ++i) {
        const std::span<float> z = for_anchors[i], s = similarity[i];
        for (std::size_t y = at(begin); y < at(end); ++y) {
          best_of_target[y] = std::max(best_of_target[y], s[y]);
          if (z[y] > partners_[y].first) partners_[y] = {z[y], first + i};
        }
      }
    });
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
    states_[0] = {{.belief = 1}};
    for (std::int32_t v = 1; v < source_.size(); ++v) {
      check_interrupt();
      for (const std::int32_t y : candidates(v)) states_[at(v)].push_back(state(v, y));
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
    std::int32_t node = 0;
    float stay = 0, move = 0;  // the evidence for it after staying and after any other move
    double below = 1;          // the evidence from the source's subtree
    double belief = 0;
  };

  // A target that is much more similar to another source node is taken.
  [[nodiscard]] State state(std::int32_t v, std::int32_t y) const {
    const float plain = similarity_(v, y), s = plain + lift_ * (1 - plain);
    const float taken =
        (1 - lift_) * (similarity_.best_of_target[at(y)] - plain) * (lift_ > 0 ? K("TAKEN", 1) : 1);
    return {y, std::exp(12 * (s - 0.3F)),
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
      std::vector<float> scores(nodes.size());
      std::ranges::transform(nodes, scores.begin(), [&](auto y) { return similarity_(v, y); });
      for (const std::int32_t i : best_positions(scores, count)) out.push_back(nodes[at(i)]);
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

  // The weight of each move from x to a state, with the evidence below that.
  [[nodiscard]] Moves moves(std::int32_t x, const State& to) const {
    const std::int32_t above = target_[x].parent;
    const double moved = to.move * to.below;
    return {x == to.node ? shares_[0] * to.stay * to.below : 0,
            target_[to.node].parent == x ? shares_[1] * moved / target_[x].children : 0,
            target_.in_subtree(above, to.node) ? shares_[2] * moved / target_[above].size : 0,
            shares_[3] * moved / target_.size()};
  }

  [[nodiscard]] double message(std::int32_t v, std::int32_t x) const {
    double sum = 1e-30;
    for (const State& to : states_[at(v)]) {
      const Moves m = moves(x, to);
      sum += m[0] + m[1] + m[2] + m[3];
    }
    return sum;
  }

  void pass_up() {
    for (std::int32_t v = source_.size() - 1; v > 0; --v) {
      check_interrupt();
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
    std::vector<State>& states = states_[at(v)];
    for (State& to : states) to.belief = 0;
    for (const State& from : states_[at(source_[v].parent)]) {
      if (from.belief < 1e-12) continue;
      const double weight = after_up ? from.belief / message(v, from.node) : from.belief;
      for (State& to : states) {
        const Moves m = moves(from.node, to);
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
    if (pair.first < K("TMIN", 0.3F)) continue;
    out[0].push_back(pair.second);
    out[1].push_back(y);
    alike +=
        overlap(source.vectors.sparse[at(pair.second)], target.vectors.sparse[at(y)]).product > 0.2F
            ? 1U
            : 0U;
  }
  if (K("SAY", 0) > 0) std::fprintf(stderr, "pairs %zu alike %zu\n", out[0].size(), alike);  // KNOB
  return out[0].size() >= kLeastTranslations && 2 * alike < out[0].size() ? out : decltype(out)();
}

}  // namespace

float name_similarity(const TextVectors& a, std::int32_t i, const TextVectors& b, std::int32_t j) {
  return (1 - kNameNgrams) * dot(Rows(a.dense)[i], Rows(b.dense)[j]) +
         kNameNgrams * overlap(a.sparse[at(i)], b.sparse[at(j)]).product;
}

// Between languages, a ridge regression on the likely pairs corrects the source's vectors, and the
// trees are matched again (self-learning; Artetxe et al. 2017).
std::vector<RankedIds> match_trees(MatchSide& source, const MatchSide& target,
                                   const std::vector<std::int32_t>& confirmed, bool is_encoded) {
  std::vector<RankedIds> ranked = rankings(source.space, target.space, confirmed, 0);
  const TextVectors original = source.vectors;
  for (int round = 0; is_encoded && round < K("TR", 2); ++round) {
    const auto [from, to] = translations(source, target, ranked);
    if (from.empty()) break;
    const Tensor x = original.select(from).dense, errors = target.vectors.select(to).dense.sub(x);
    const Tensor offset = errors.mean(Axis::rows);
    const Tensor slope = ops::matmul(ridge_inverse(ops::matmul(x, x, true)),
                                     ops::matmul(x, errors.sub(offset), true));
    source.vectors.dense = original.dense.add(ops::matmul(original.dense, slope)).add(offset);
    normalize_rows(source.vectors.dense);
    source.space = TreeSpace(source.space.tree, source.texts, source.vectors);
    ranked = rankings(source.space, target.space, confirmed, K("LIFT", 0.3F));
  }
  return ranked;
}

}  // namespace spiraltorch::semantic
