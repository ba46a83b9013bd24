#include "embed/query/relatives.hpp"

#include <algorithm>
#include <cmath>
#include <functional>
#include <numeric>

#include "embed/goal.hpp"
#include "embed/query/nearest.hpp"
#include "embed/train/schedule.hpp"
#include "search/tree.hpp"
#include "spiraltorch/runtime/parallel.hpp"

// Training on the closure attracts a node's ancestors and repels all other nodes. The ancestors are
// therefore the nearest of the nodes that are closer to the origin, followed by a gap in distance.
// If the state does not store their number, it is estimated from that gap and from the path to a
// root that `parent_score` predicts. The parent is the ancestor farthest from the origin or, for
// the goal "parent", the one that `parent_score` prefers. bench_relatives.py measures these
// rules. An exact construction needs none of this, since its caps determine the ancestors. An
// inexact one stores the ancestor counts, and its caps only order the ancestors.
namespace spiraltorch {
namespace {

// The search radius for ancestors, as a multiple of the node's distance from the origin. Small
// trees need a larger multiple, which would be too slow for large trees.
constexpr double kFarInSmall = 1.4;
constexpr double kFarInLarge = 1.25;
constexpr double kFarInCaps = 1.001;
// If a node has more ancestors than this, they surround the origin. The search then covers all
// nodes that are nearer the origin than the node.
constexpr std::int64_t kManyAncestors = 20;
constexpr double kFarthest = 2;
// the weight of a gap in the sorted distances, relative to agreement with the predicted path to the
// root
constexpr double kGapWeight = 3.0;
constexpr double kMaxGap = 0.1;  // the largest counted gap, as a fraction of the node's radius
constexpr double kRounding = 0x1p-30;   // tolerance for comparisons of squares
constexpr std::int64_t kNodeGrain = 8;  // the fewest nodes per thread

Relatives::Rows rows_of(const std::vector<Relatives::Candidate>& near) {
  Relatives::Rows out;
  out.reserve(near.size());
  for (const Relatives::Candidate& one : near) out.push_back(one.row);
  return out;
}

}  // namespace

AncestorCounts ancestor_counts(const EmbeddingOptions& options, const NodeRows& parents) {
  if (!rule_for(options, {}).closed || options.manifold == "euclidean") return nullptr;
  return std::make_shared<const std::vector<std::int32_t>>(
      count_ancestors(parents, placed_order(parents, transpose(parents))));
}

RelativesRule rule_for(const EmbeddingOptions& options, const EmbeddingState& state) {
  const bool in_tiles =
      state.epochs_done > 0 && (state.by_tiles || mode_of(options) == TrainingMode::tiles);
  return {.pull = parent_pull(options, in_tiles),
          .closed = options.closure && options.goal != EmbeddingGoal::distances,
          .parent_first = puts_parents_first(options),
          .by_caps = state.inexact_nodes.has_value()};
}

Relatives::Relatives(const EmbeddingState& state, const PointTable& points, double radius,
                     const RelativesRule& rule)
    : state_(state),
      points_(points),
      unit_(radius),
      rule_(rule),
      far_(rule.by_caps && !state.counts                    ? kFarInCaps
           : state.table.narrow.rows() < IndexCache::kNodes ? kFarInSmall
                                                            : kFarInLarge),
      cache_(state.guesses->nodes.get([this] { return make_nodes(); })) {}

// A node of hyperbolic radius r has the norm tanh(r/2) in the unit ball.
PredictionCache::Nodes Relatives::make_nodes() const {
  std::vector<double> radii = points_.radii(), limits;
  limits.reserve(radii.size());
  for (const double r : radii) {
    const double root = std::sinh(far_of(std::ssize(limits)) * r / 2) / std::cosh(r / 2);
    limits.push_back(root * root * (1 + kRounding));
  }
  return {std::move(radii), std::move(limits)};
}

std::optional<std::int64_t> Relatives::count_of(std::int64_t node) const {
  if (!state_.counts || node >= std::ssize(*state_.counts)) return {};
  return (*state_.counts)[at(node)];
}

double Relatives::far_of(std::int64_t node) const {
  return count_of(node) > kManyAncestors ? kFarthest : far_;
}

std::vector<Relatives::Candidate> Relatives::find_inner(std::int64_t node, double most,
                                                        std::int64_t k) const {
  const std::vector<double> point = points_.point(node);
  const double sine = std::sinh(most / 2);
  const double order =
      sine * sine * search::gap_of(point.data(), std::ssize(point)) * (1 + kRounding);
  std::vector<Candidate> out;
  for (const search::Hit& hit :
       find_rows(state_, points_, false,
                 {.point = point.data(), .k = k, .limit = order, .skip = node, .inner = true})) {
    const double d = distance(node, hit.row);
    if (radius_of(hit.row) < radius_of(node) && d <= most) out.push_back({d, hit.row});
  }
  std::sort(out.begin(), out.end());
  return out;
}

// The next node on the predicted path to a root.
std::int64_t Relatives::choose_step(std::int64_t node, const std::vector<Candidate>& near) const {
  std::atomic<std::int32_t>& known = cache_.entries[at(node)].step;
  std::int32_t out = known.load(std::memory_order_relaxed);
  if (out != PredictionCache::kUnknown) return out;
  out = PredictionCache::kNone;
  const double radius = radius_of(node);
  double best = std::numeric_limits<double>::infinity();
  for (const Candidate& one : near) {
    const double score = parent_score(one.distance, radius_of(one.row), radius, rule_.pull);
    if (!(score < best)) continue;
    best = score;
    out = static_cast<std::int32_t>(one.row);
  }
  known.store(out, std::memory_order_relaxed);
  return out;
}

std::int64_t Relatives::step(std::int64_t node) const {
  const std::int32_t known = cache_.entries[at(node)].step.load(std::memory_order_relaxed);
  if (known != PredictionCache::kUnknown) return known;
  return choose_step(node, find_inner(node, far_ * radius_of(node)));
}

Relatives::Rows Relatives::path_to_root(std::int64_t node) const {
  Rows out;
  while ((node = step(node)) >= 0) out.push_back(node);
  return out;
}

double Relatives::choose_reach(std::int64_t node, const std::vector<Candidate>& near) const {
  if (const auto count = count_of(node)) {
    return count == 0 || near.empty() ? PredictionCache::kNone : near.back().distance;
  }
  if (choose_step(node, near) < 0) return PredictionCache::kNone;
  Rows above = path_to_root(node);
  std::sort(above.begin(), above.end());
  const double radius = radius_of(node);
  double best = 0.0, out = 0.0;
  std::int64_t common = 0;
  for (std::size_t i = 0; i < near.size(); ++i) {
    common += std::binary_search(above.begin(), above.end(), near[i].row) ? 1 : 0;
    const double agreement =
        2.0 * static_cast<double>(common) / static_cast<double>(i + 1 + above.size());
    const double next = i + 1 < near.size() ? near[i + 1].distance : far_ * radius;
    const double gap = std::min((next - near[i].distance) / radius, kMaxGap);
    const double score = agreement + kGapWeight * gap;
    if (i > 0 && score <= best) continue;
    best = score;
    out = near[i].distance;
  }
  return out;
}

double Relatives::reach(std::int64_t node) const {
  PredictionCache::Entry& known = cache_.entries[at(node)];
  double out = known.reach.load(std::memory_order_acquire);
  if (out != PredictionCache::kUnknown) return out;
  const std::vector<Candidate> near =
      find_inner(node, far_of(node) * radius_of(node), count_of(node).value_or(0));
  out = choose_reach(node, near);
  std::int64_t lowest = PredictionCache::kNone;
  double least = std::numeric_limits<double>::infinity();
  for (const Candidate& one : near) {
    if (one.distance > out) break;
    if (!(height(one) < least)) continue;
    least = height(one);
    lowest = one.row;
  }
  known.parent.store(static_cast<std::int32_t>(lowest), std::memory_order_relaxed);
  known.reach.store(out, std::memory_order_release);
  return out;
}

double Relatives::height(const Candidate& ancestor) const {
  const double radius = radius_of(ancestor.row);
  return rule_.parent_first ? ancestor.distance - kParentPull * radius : -radius;
}

std::int64_t Relatives::parent(std::int64_t node) const {
  if (!rule_.closed) return step(node);
  (void)reach(node);
  return cache_.entries[at(node)].parent.load(std::memory_order_relaxed);
}

bool Relatives::is_ancestor(std::int64_t ancestor, std::int64_t node) const {
  if (is_by_caps(node)) return points_.is_in_cap(node, ancestor);
  return std::ranges::count(ancestors(node), ancestor) > 0;
}

bool Relatives::reaches(std::int64_t node, std::int64_t inner) const {
  return is_by_caps(node) ? points_.is_in_cap(node, inner) : distance(inner, node) <= reach(node);
}

bool Relatives::is_lowest(std::int64_t ancestor, const Rows& ancestors) const {
  return std::ranges::none_of(
      ancestors, [&](std::int64_t other) { return points_.is_in_cap(other, ancestor); });
}

Relatives::Rows Relatives::ancestors(std::int64_t node) const {
  if (is_by_caps(node)) {
    Rows out = rows_of(find_inner(node, far_ * radius_of(node)));
    std::erase_if(out, [&](std::int64_t row) { return !points_.is_in_cap(node, row); });
    std::ranges::stable_sort(out, std::greater{}, [&](std::int64_t row) { return radius_of(row); });
    return out;
  }
  if (!rule_.closed) return path_to_root(node);
  const double most = reach(node);
  if (most < 0) return {};
  const std::int64_t first = parent(node);
  Rows out = rows_of(find_inner(node, most));
  std::stable_sort(out.begin(), out.end(), [&](std::int64_t a, std::int64_t b) {
    if (a == first || b == first) return b != first;
    return radius_of(a) > radius_of(b);
  });
  return out;
}

Relatives::Rows Relatives::parents(std::int64_t node, std::int64_t k) const {
  Rows out = rule_.closed ? ancestors(node) : Rows{};
  if (rule_.by_caps) {
    std::stable_partition(out.begin(), out.end(),
                          [&, all = out](std::int64_t row) { return is_lowest(row, all); });
  }
  const std::int64_t more = k - std::ssize(out);
  const double radius = radius_of(node);
  for (double most = far_ * radius; more > 0; most *= 1.3) {
    std::vector<Candidate> near = find_inner(node, most);
    std::erase_if(
        near, [&](const Candidate& one) { return std::ranges::find(out, one.row) != out.end(); });
    for (Candidate& one : near) {
      one.distance = parent_score(one.distance, radius_of(one.row), radius, rule_.pull);
    }
    std::sort(near.begin(), near.end());
    // Nodes beyond `most` score above `most` − pull·radius. Every candidate is within 2·radius, the
    // length of the path through the origin.
    const bool is_certain =
        std::ssize(near) >= more && near[at(more - 1)].distance < most - rule_.pull * radius;
    if (!is_certain && most < 2 * radius) continue;
    const Rows others = rows_of(near);
    out.insert(out.end(), others.begin(), others.end());
    break;
  }
  if (std::ssize(out) > k) out.resize(at(k));
  return out;
}

template <class Wanted>
Relatives::Rows Relatives::filter_outer(std::int64_t node, Rows rows, const Wanted& wanted) const {
  std::erase_if(rows, [&](std::int64_t row) { return !(radius_of(row) > radius_of(node)); });
  // builds the tree once, before the threads start
  (void)state_.tree->for_queries(std::ssize(rows), state_.table, false);
  std::vector<Candidate> near(rows.size());
  parallel_for(std::ssize(rows), kNodeGrain, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t i = begin; i < end; ++i) {
      const std::int64_t row = rows[at(i)];
      near[at(i)] = wanted(row) ? Candidate{distance(node, row), row} : Candidate{0.0, -1};
    }
  });
  std::erase_if(near, [](const Candidate& one) { return one.row < 0; });
  std::sort(near.begin(), near.end());
  return rows_of(near);
}

Relatives::Rows Relatives::children(std::int64_t node) const {
  return filter_outer(node, points_.within(node, cache_.limits), [&](std::int64_t row) {
    if (!rule_.by_caps) return parent(row) == node;
    return reaches(row, node) && is_lowest(node, ancestors(row));
  });
}

Relatives::Rows Relatives::descendants(std::int64_t node) const {
  if (rule_.closed) {
    return filter_outer(node, points_.within(node, cache_.limits),
                        [&](std::int64_t row) { return reaches(row, node); });
  }
  Rows all(cache_.radii.size());
  std::iota(all.begin(), all.end(), 0);
  return filter_outer(node, std::move(all), [&](std::int64_t row) {
    while (row >= 0 && row != node) row = step(row);
    return row == node;
  });
}

std::int64_t Relatives::lowest_common_ancestor(const Rows& nodes) const {
  Rows common;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    Rows mine = ancestors(nodes[i]);
    mine.push_back(nodes[i]);
    if (i == 0) {
      common = std::move(mine);
      continue;
    }
    std::erase_if(common,
                  [&](std::int64_t row) { return std::ranges::find(mine, row) == mine.end(); });
  }
  std::int64_t lowest = PredictionCache::kNone;
  double least = std::numeric_limits<double>::infinity();
  for (const std::int64_t row : common) {
    double sum = 0.0;
    for (const std::int64_t node : nodes) sum += height({distance(node, row), row});
    if (!(sum < least)) continue;
    least = sum;
    lowest = row;
  }
  return lowest;
}

}  // namespace spiraltorch
