#include "embed/grow/node_placer.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

#include "embed/ball.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/philox.hpp"

namespace spiraltorch::grow {
namespace {

constexpr int kStarts = 36;
constexpr std::size_t kDescents = 2;  // descents from the best starts
constexpr int kRounds = 2;            // rounds per descent, each with new neighbours
constexpr int kMaxSteps = 40;
constexpr int kRandomSteps = 60;  // random search steps at the end
constexpr double kMinStep = 1e-3;
// How much farther a starting point is from the parent than the parent's ancestors are.
constexpr double kStartMargin = 4.0;
// The random part of a starting point's direction, relative to the outward part.
constexpr double kStartNoise = 4.0;
constexpr double kDescendantFraction = 0.65;  // how far a start lies towards a descendant
constexpr std::size_t kDescendantNegatives = 8;
constexpr std::size_t kMaxDescendants = 12, kMaxDescendantsThorough = 64;
// the most coordinates that may be read to find the descendants' neighbours
constexpr double kDescendantBudget = 4e6;

// A node's relation to the one that is being placed.
enum Role : char { kUnrelated = 0, kAncestor = 1, kDescendant = 2 };
enum Stream : std::uint64_t { kStartStream = 60, kRandomSearchStream = 61 };

constexpr std::size_t kMaxNear = 100,
                      kMaxNearThorough = 300;  // nodes of each kind that a descent considers
// a factor on the distance key; about e² on exp(distance) in the ball
constexpr double kNear = 8.0;
constexpr double kNearAnyway = 2000.0;
constexpr double kAffectedWeight = 12.0;
constexpr double kDescendantWeight = 2.0;
constexpr double kNegligible = 1e-6;  // smaller forces are skipped

double eighth_power(double x) {
  constexpr double kMost = 1e300;  // stays finite when multiplied by the number of negatives
  x *= x;
  x *= x;
  return std::min(x * x, kMost);
}

// Retains the `most` elements with the smallest keys. Ties go to the lower number.
template <class T, class Key>
void keep_smallest(std::vector<T>& all, std::size_t most, Key key) {
  if (all.size() <= most) return;
  std::nth_element(all.begin(), all.begin() + static_cast<std::ptrdiff_t>(most), all.end(),
                   [&](const T& a, const T& b) { return key(a) < key(b); });
  all.resize(most);
}

// Keeps only the few smallest distance keys, sorted. They belong to a descendant's nearest
// negatives or competitors.
void keep_nearest(std::vector<double>& orders) {
  const auto last =
      orders.begin() + std::min<std::ptrdiff_t>(kDescendantNegatives, std::ssize(orders));
  std::partial_sort(orders.begin(), last, orders.end());
  orders.erase(last, orders.end());
}

// Converts a distance key (`order`) to a value that grows as exp(distance).
double to_exp_distance(double order, bool flat) {
  return flat ? 1.0 + order : 1.0 + 2.0 * order + 2.0 * std::sqrt(order * (order + 1.0));
}

// Adds to `sum` the average precision that node u loses on its links if an unrelated node lies at
// the distance key `order` from u.
void add_lost_precision(const FixedPoints& fixed, std::int32_t u,
                        std::span<const std::int32_t> links, double order, double& sum) {
  int count = 0, behind = 0;
  for (const std::int32_t link : links) {
    if (!fixed.has(link)) continue;
    ++count;
    behind += fixed.order(u, link) > order ? 1 : 0;
  }
  for (int k = count - behind + 1; k <= count; ++k) sum += 1.0 / (k + 1) / count;
}

bool is_in(std::span<const std::int32_t> nodes, std::int64_t node) {
  return std::ranges::any_of(nodes, [&](std::int32_t v) { return v == node; });
}

}  // namespace

std::vector<double> NodePlacer::random_direction(std::uint64_t stream, int number) const {
  std::vector<double> out(at(fixed_.dim()));
  const std::uint64_t first = (std::uint64_t{1} << stream) + (at(number) << 32);
  ball::fill_with_normals(out, [&](std::size_t j) {
    return philox_block(seed_, first + j / 2, static_cast<std::uint32_t>(node_),
                        PhiloxDomain::embedding);
  });
  ball::normalise(out);
  return out;
}

// Finds a descendant's nearest negatives. The search widens until it has enough nodes besides the
// descendant and its ancestors.
NodePlacer::Descendant NodePlacer::describe_descendant(std::int64_t node) {
  constexpr double kWider = 16.0, kWidest = 1e30;  // distance keys are at most 4e24
  const Point x = fixed_.point(node);
  const auto above = fixed_.ancestors(node);
  double limit = std::max(1.0, fixed_.reach(node));
  do {
    fixed_.find_within(x, limit < kWidest ? limit : FixedPoints::kInfiniteOrder, 0.0, found_,
                       orders_);
  } while (found_.size() <= kDescendantNegatives + above.size() &&
           std::exchange(limit, limit * kWider) < kWidest);
  Descendant out{node, 1.0, {}};
  if (is_child(node)) out.competitors = find_competitors(node);
  for (const std::int32_t a : above) out.ancestors += fixed_.has(a) ? 1.0 : 0.0;
  for (const std::int32_t v : found_) {
    if (v != node && !std::ranges::binary_search(above, v)) out.negatives.push_back(orders_[at(v)]);
  }
  keep_nearest(out.negatives);
  return out;
}

void NodePlacer::set_node(std::int64_t node, std::span<const std::int32_t> below) {
  check_interrupt();
  node_ = node;
  parent_ = -1;
  role_.resize(at(fixed_.size()), kUnrelated);
  for (const std::int32_t a : ancestors_) role_[at(a)] = kUnrelated;
  for (const std::int32_t d : std::exchange(below_, below)) role_[at(d)] = kUnrelated;
  ancestors_.clear();
  descendants_.clear();
  for (const std::int32_t a : fixed_.ancestors(node)) {
    if (!fixed_.has(a)) continue;
    role_[at(a)] = kAncestor;
    ancestors_.push_back(a);
    if (parent_ < 0 || fixed_.ancestors(a).size() > fixed_.ancestors(parent_).size()) parent_ = a;
  }
  std::vector<std::int32_t> placed;
  for (const std::int32_t d : below) {
    if (!fixed_.has(d)) continue;
    if (role_[at(d)] == kUnrelated) role_[at(d)] = kDescendant;  // in a cycle, a node is both
    placed.push_back(d);
  }
  if (placed.empty()) return;
  const double each = static_cast<double>(fixed_.size() * fixed_.dim());
  const auto affordable = static_cast<std::size_t>(std::max(4.0, kDescendantBudget / each));
  const std::size_t taken =
      std::min({placed.size(), affordable, thorough_ ? kMaxDescendantsThorough : kMaxDescendants});
  descendant_weight_ = static_cast<double>(placed.size()) / static_cast<double>(taken);
  for (std::size_t i = 0; i < taken; ++i) {  // an evenly spaced sample
    descendants_.push_back(describe_descendant(placed[i * placed.size() / taken]));
  }
}

// The parent's point, or the origin.
Point NodePlacer::anchor_point() const {
  return parent_ >= 0 ? fixed_.point(parent_)
                      : fixed_.make_point(std::vector<double>(at(fixed_.dim()), 0.0));
}

// Returns a starting point. It lies either between the parent and a descendant, or outwards from
// the parent, at a greater distance from it than the parent's own ancestors.
Point NodePlacer::make_start(int number) const {
  const Point from = anchor_point();
  if (!descendants_.empty() && number % 3 == 0) {
    std::vector<double> x = from.x;
    const auto to = fixed_.row(descendants_[at(number / 3) % descendants_.size()].node);
    for (std::size_t j = 0; j < x.size(); ++j) x[j] += kDescendantFraction * (to[j] - x[j]);
    return fixed_.make_point(std::move(x));
  }
  std::vector<double> outward = from.x, along = random_direction(kStartStream, number);
  ball::normalise(outward);
  for (std::size_t j = 0; j < along.size(); ++j) along[j] = kStartNoise * along[j] + outward[j];
  ball::normalise(along);
  const double reach = parent_ < 0 ? 0.0 : fixed_.to_distance(fixed_.reach(parent_));
  return fixed_.exp_map(from, along, reach + kStartMargin);
}

// Chooses the best starting points by their loss against the parent's neighbours.
std::vector<Point> NodePlacer::choose_starts() {
  collect_neighbours(anchor_point());
  std::vector<Point> points;
  std::vector<std::pair<double, std::size_t>> losses;
  for (int i = 0; i < kStarts; ++i) {
    points.push_back(make_start(i));
    losses.emplace_back(evaluate_loss(points.back(), 0.0).loss, points.size() - 1);
  }
  std::sort(losses.begin(), losses.end());
  std::vector<Point> out;
  for (std::size_t i = 0; i < kDescents; ++i) out.push_back(std::move(points[losses[i].second]));
  return out;
}

// Gradient descent with a step size that grows while it helps.
Point NodePlacer::descend(Point x, double step) {
  LossGradient here = evaluate_loss(x, std::numeric_limits<double>::infinity());
  for (int i = 0; i < kMaxSteps && step > kMinStep; ++i) {
    std::vector<double> along = here.gradient;
    ball::normalise(along);
    for (double& v : along) v = -v;
    Point next = fixed_.exp_map(x, along, step);
    LossGradient there = evaluate_loss(next, here.loss);
    const bool is_better = there.loss < here.loss;
    step *= is_better ? 1.4 : 0.4;
    if (!is_better) continue;
    x = std::move(next);
    here = std::move(there);
  }
  return x;
}

Point NodePlacer::minimise(Point x) {
  for (int round = 0; round < kRounds; ++round) {
    collect_neighbours(x);
    x = descend(std::move(x), round == 0 ? 0.5 : 0.2);
  }
  return x;
}

void NodePlacer::search_randomly(Point& x, double& cost) {
  if (cost == 0.0) return;
  collect_neighbours(x);
  affected_ids_.clear();
  for (const AffectedNode& other : affected_)
    affected_ids_.push_back(static_cast<std::int32_t>(other.node));
  nearby_ = negatives_;
  nearby_.insert(nearby_.end(), ancestors_.begin(), ancestors_.end());
  Point best = x;
  double least = cost_nearby(best), step = 1.0;
  for (int i = 0; i < kRandomSteps && least > 0.0; ++i) {
    Point next = fixed_.exp_map(best, random_direction(kRandomSearchStream, i), step);
    const double now = cost_nearby(next);
    step *= now < least ? 1.5 : 0.9;
    if (!(now < least)) continue;
    least = now;
    best = std::move(next);
  }
  const double all = this->cost(best);
  if (!(all < cost)) return;
  cost = all;
  x = std::move(best);
}

std::vector<double> NodePlacer::find(std::int64_t node, std::span<const std::int32_t> below) {
  thorough_ = false;
  set_node(node, below);
  Point best;
  double least = std::numeric_limits<double>::infinity();
  for (Point& from : choose_starts()) {
    Point x = minimise(std::move(from));
    const double now = cost(x);
    if (!best.x.empty() && !(now < least)) continue;
    least = now;
    best = std::move(x);
    if (least == 0.0) break;
  }
  search_randomly(best, least);
  return best.x;
}

std::vector<double> NodePlacer::improve(std::int64_t node, std::span<const std::int32_t> below,
                                        const std::vector<double>& from) {
  thorough_ = true;
  set_node(node, below);
  const Point there = fixed_.make_point(from);
  const double before = cost(there);
  if (before == 0.0) return from;
  Point x = minimise(there);
  double now = cost(x);
  if (!(now < before)) {
    x = there;
    now = before;
  }
  search_randomly(x, now);
  return now < before ? x.x : from;
}

// The surrogate loss that a descent minimises.

NodePlacer::PairDistance NodePlacer::measure_pair(const Point& x, std::int64_t node) const {
  const double order = fixed_.order(x, node);
  return {order, to_exp_distance(order, fixed_.is_flat())};
}

// Adds the gradient of the distance from x to one node, weighted by `force`.
void NodePlacer::add_gradient(const Point& x, const Force& force, LossGradient& out) const {
  constexpr double kLeast = 1e-12;  // the distance has no gradient where points coincide
  const double order = force.order;
  const double steepness =
      fixed_.is_flat() ? 1.0 / (1.0 + order) : 1.0 / std::sqrt(order * (order + 1.0) + kLeast);
  const double by = 2.0 * force.size * steepness / x.gap;
  const double apart = by * fixed_.inverse_gap(force.node);
  const auto there = fixed_.row(force.node);
  for (std::size_t j = 0; j < there.size(); ++j) out.gradient[j] += apart * (x.x[j] - there[j]);
  if (!fixed_.is_flat()) out.inward += by * order;
}

// Adds the loss of ranking the node's ancestors against all negatives.
void NodePlacer::add_ancestor_loss(const Point& x, LossGradient& out) {
  if (ancestors_.empty() || negatives_.empty()) return;
  fixed_.orders(x, negative_tiles_, negative_orders_);
  pair_distances_.resize(negatives_.size());
  double nearest = std::numeric_limits<double>::infinity();
  for (std::size_t i = 0; i < pair_distances_.size(); ++i) {
    pair_distances_[i] = {negative_orders_[i],
                          to_exp_distance(negative_orders_[i], fixed_.is_flat())};
    nearest = std::min(nearest, pair_distances_[i].exp_distance);
  }
  double normaliser = 0.0;
  for (PairDistance& r : pair_distances_)
    normaliser += r.part = eighth_power(nearest / r.exp_distance);
  const double share = 1.0 / static_cast<double>(ancestors_.size());
  double pushed = 0.0;
  for (const std::int32_t ancestor : ancestors_) {
    const PairDistance r = measure_pair(x, ancestor);
    const double ratio = normaliser * eighth_power(r.exp_distance / nearest);
    const double force = 8.0 * share * ratio / (1.0 + ratio);
    out.loss += share * std::log1p(ratio);
    pushed += force;
    forces_.push_back({ancestor, r.order, force});
  }
  for (std::size_t i = 0; i < pair_distances_.size(); ++i) {
    if (pair_distances_[i].part <= kNegligible) continue;  // the normaliser is at least 1
    const double part = pair_distances_[i].part / normaliser;
    if (part > kNegligible)
      forces_.push_back({negatives_[i], pair_distances_[i].order, -pushed * part});
  }
}

NodePlacer::LossGradient NodePlacer::evaluate_loss(const Point& x, double bound) {
  LossGradient out;
  forces_.clear();
  add_ancestor_loss(x, out);
  for (const AffectedNode& other : affected_) {
    const PairDistance r = measure_pair(x, other.node);
    const double ratio = eighth_power(other.exp_distance / r.exp_distance);
    if (ratio < kNegligible) continue;
    out.loss += other.weight * std::log1p(ratio);
    forces_.push_back({other.node, r.order, -8.0 * other.weight * ratio / (1.0 + ratio)});
  }
  for (const Descendant& descendant : descendants_) {
    if (descendant.negatives.empty()) continue;
    const PairDistance r = measure_pair(x, descendant.node);
    const double ratio = eighth_power(
        r.exp_distance / to_exp_distance(descendant.negatives.front(), fixed_.is_flat()));
    out.loss += kDescendantWeight * std::log1p(ratio);
    forces_.push_back({descendant.node, r.order, 8.0 * kDescendantWeight * ratio / (1.0 + ratio)});
  }
  if (out.loss >= bound) return out;
  out.gradient.assign(x.x.size(), 0.0);
  for (const Force& force : forces_) add_gradient(x, force, out);
  for (std::size_t j = 0; j < x.x.size(); ++j) out.gradient[j] += out.inward * x.x[j];
  return out;
}

// Computes the distance keys from x to the node's ancestors, and returns the largest.
double NodePlacer::measure_ancestors(const Point& x) {
  orders_.resize(std::max(orders_.size(), at(fixed_.size())));
  double farthest = 0.0;
  for (const std::int32_t a : ancestors_) {
    orders_[at(a)] = fixed_.order_from(x, a);
    farthest = std::max(farthest, orders_[at(a)]);
  }
  return farthest;
}

// Collects the negatives and affected nodes for a descent from x.
void NodePlacer::collect_neighbours(const Point& x) {
  const double near = std::max(kNear * measure_ancestors(x), kNearAnyway);
  fixed_.find_within(x, near, kNear, found_, orders_);
  negatives_.clear();
  affected_.clear();
  for (const std::int32_t v : found_) {
    const double order = orders_[at(v)];
    if (role_[at(v)] != kAncestor && order < near) negatives_.push_back(v);
    if (role_[at(v)] != kUnrelated || order >= kNear * fixed_.reach(v)) continue;
    // The precision that the farthest of n ancestors loses if a negative is ranked before it.
    const auto ancestors = static_cast<double>(fixed_.ancestors(v).size());
    affected_.push_back({v, to_exp_distance(fixed_.reach(v), fixed_.is_flat()),
                         kAffectedWeight / (ancestors * (ancestors + 1.0))});
  }
  const std::size_t most = thorough_ ? kMaxNearThorough : kMaxNear;
  keep_smallest(negatives_, most, [&](std::int32_t v) { return std::pair(orders_[at(v)], v); });
  fixed_.gather(negatives_, negative_tiles_);
  keep_smallest(affected_, most, [&](const AffectedNode& other) {
    return std::pair(orders_[at(other.node)] / fixed_.reach(other.node), other.node);
  });
}

// The exact cost of a point: the average precision that all nodes lose because of it.

// Returns the average precision that the placed node itself loses.
double NodePlacer::own_cost(std::span<const std::int32_t> nodes) const {
  if (ancestors_.empty()) return 0.0;
  std::vector<double> mine, before;
  for (const std::int32_t a : ancestors_) mine.push_back(orders_[at(a)]);
  std::sort(mine.begin(), mine.end());
  for (const std::int32_t v : nodes) {
    if (orders_[at(v)] < mine.back() && role_[at(v)] != kAncestor) before.push_back(orders_[at(v)]);
  }
  std::sort(before.begin(), before.end());
  double lacking = 0.0;
  for (std::size_t k = 0; k < mine.size(); ++k) {
    const auto negatives = static_cast<double>(
        std::lower_bound(before.begin(), before.end(), mine[k]) - before.begin());
    lacking += negatives / (static_cast<double>(k + 1) + negatives);
  }
  return lacking / static_cast<double>(mine.size());
}

// Returns the average precision lost by unrelated nodes that rank the point before some of their
// ancestors.
double NodePlacer::cost_to_others(std::span<const std::int32_t> nodes) const {
  double sum = 0.0;
  for (const std::int32_t u : nodes) {
    const double order = orders_[at(u)];
    if (order >= fixed_.reach(u) || role_[at(u)] != kUnrelated) continue;
    add_lost_precision(fixed_, u, fixed_.ancestors(u), order, sum);
  }
  return sum;
}

// Returns the average precision lost by descendants that rank negatives before the point.
double NodePlacer::cost_to_descendants() const {
  double sum = 0.0;
  for (const Descendant& descendant : descendants_) {
    const auto before = static_cast<double>(
        std::ranges::lower_bound(descendant.negatives, orders_[at(descendant.node)]) -
        descendant.negatives.begin());
    sum += before / (descendant.ancestors + before) / descendant.ancestors;
  }
  return sum * descendant_weight_;
}

double NodePlacer::cost(const Point& x) {
  fixed_.find_within(x, measure_ancestors(x), 1.0, found_, orders_);
  for (const Descendant& descendant : descendants_)
    orders_[at(descendant.node)] = fixed_.order_from(x, descendant.node);
  const double ancestors = own_cost(found_) + cost_to_others(found_) + cost_to_descendants();
  if (parents_ == nullptr) return ancestors;
  return ancestors + parents_cost(found_) + parents_cost_to_others(found_) +
         parents_cost_to_children();
}

// Like `cost`, but only for the nodes that `collect_neighbours` found.
double NodePlacer::cost_nearby(const Point& x) {
  const auto measure_order = [&](std::int64_t node) { orders_[at(node)] = fixed_.order(x, node); };
  std::ranges::for_each(ancestors_, measure_order);
  fixed_.orders(x, negative_tiles_, negative_orders_);
  for (std::size_t i = 0; i < negatives_.size(); ++i)
    orders_[at(negatives_[i])] = negative_orders_[i];
  std::ranges::for_each(affected_ids_, measure_order);
  for (const Descendant& descendant : descendants_) measure_order(descendant.node);
  const double ancestors =
      own_cost(negatives_) + cost_to_others(affected_ids_) + cost_to_descendants();
  if (parents_ == nullptr) return ancestors;
  return ancestors + parents_cost(nearby_) + parents_cost_to_others(affected_ids_) +
         parents_cost_to_others(ancestors_) + parents_cost_to_children();
}

// The cost for the goal "parent": the average precision that is lost when direct parents are ranked
// against all other nodes, including more distant ancestors.

bool NodePlacer::is_child(std::int64_t node) const {
  return parents_ != nullptr && is_in(parents_->row(static_cast<std::int32_t>(node)), node_);
}

// Returns the distance keys of the nodes that compete with a child's parents. `found_` and
// `orders_` must hold the result of a search from the child.
std::vector<double> NodePlacer::find_competitors(std::int64_t child) {
  const auto parents = parents_->row(static_cast<std::int32_t>(child));
  std::vector<double> out;
  for (const std::int32_t v : found_) {
    if (v != child && !is_in(parents, v)) out.push_back(orders_[at(v)]);
  }
  keep_nearest(out);
  return out;
}

double NodePlacer::parents_cost(std::span<const std::int32_t> nodes) const {
  const auto parents = parents_->row(static_cast<std::int32_t>(node_));
  std::vector<double> mine;
  for (const std::int32_t p : parents) {
    if (fixed_.has(p)) mine.push_back(orders_[at(p)]);
  }
  std::sort(mine.begin(), mine.end());
  double lacking = 0.0;
  for (std::size_t k = 0; k < mine.size(); ++k) {
    const auto before = static_cast<double>(std::ranges::count_if(
        nodes, [&](std::int32_t v) { return orders_[at(v)] < mine[k] && !is_in(parents, v); }));
    lacking += before / (static_cast<double>(k + 1) + before) / static_cast<double>(mine.size());
  }
  return lacking;
}

double NodePlacer::parents_cost_to_others(std::span<const std::int32_t> nodes) const {
  double sum = 0.0;
  for (const std::int32_t u : nodes) {
    const double order = orders_[at(u)];
    if (order >= fixed_.reach(u)) continue;
    const auto parents = parents_->row(u);
    if (!is_in(parents, node_)) add_lost_precision(fixed_, u, parents, order, sum);
  }
  return sum;
}

double NodePlacer::parents_cost_to_children() const {
  double sum = 0.0;
  for (const Descendant& descendant : descendants_) {
    const auto before = static_cast<double>(
        std::ranges::lower_bound(descendant.competitors, orders_[at(descendant.node)]) -
        descendant.competitors.begin());
    if (before == 0.0) continue;
    const auto parents =
        static_cast<double>(parents_->size(static_cast<std::int32_t>(descendant.node)));
    sum += before / (parents + before) / parents;
  }
  return sum * descendant_weight_;
}

}  // namespace spiraltorch::grow
