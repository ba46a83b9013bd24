#include "embed/grow/fixed_points.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <numeric>
#include <utility>

#include "embed/ball.hpp"
#include "spiraltorch/base/interrupt.hpp"

namespace spiraltorch::grow {
namespace {

constexpr std::int32_t kTrees = 14;      // one tree per factor of 8 in 1 − |x|², down to 1e-12
constexpr std::size_t kLeafNodes = 16;   // the most nodes in a newly built leaf
constexpr double kRounding = 1 + 1e-12;  // so that rounding never excludes a node

constexpr std::int64_t kTile = 16;  // a fixed tile length lets the compiler vectorise loops
constexpr double kOutside = 1e30;   // coordinates of an unused slot

void put_in_tiles(std::vector<double>& tiles, std::int64_t position, std::span<const double> x) {
  double* tile = tiles.data() + position / kTile * kTile * std::ssize(x) + position % kTile;
  for (std::size_t j = 0; j < x.size(); ++j) tile[j * kTile] = x[j];
}

// |from − v|² for the points of a tile.
std::array<double, kTile> squares_in(const double* tile, std::span<const double> from) {
  std::array<double, kTile> sums{};
  for (const double x : from) {
#pragma GCC unroll 16
    for (std::size_t i = 0; i < kTile; ++i) sums[i] += (x - tile[i]) * (x - tile[i]);
    tile += kTile;
  }
  return sums;
}

}  // namespace

RangeIndex::RangeIndex(const Points& points, std::size_t dim)
    : points_(points), dim_(dim), leaf_(points.is_placed.size(), -1) {
  std::vector<std::vector<std::int32_t>> by_tree(kTrees);
  for (std::int32_t node = 0; node < std::ssize(leaf_); ++node) {
    if (points.is_placed[at(node)] != 0) by_tree[at(root_for(node))].push_back(node);
  }
  for (std::int32_t root = 0; root < kTrees; ++root) (void)add_box(-1);
  for (std::int32_t root = 0; root < kTrees; ++root) fill(root, by_tree[at(root)]);
}

std::int32_t RangeIndex::root_for(std::int32_t node) const {
  return std::clamp(std::ilogb(points_.inverse_gaps[at(node)]) / 3, 0, kTrees - 1);
}

std::int32_t RangeIndex::add_box(std::int32_t parent) {
  constexpr double kFar = std::numeric_limits<double>::infinity();
  boxes_.push_back({.parent = parent});
  bounds_.insert(bounds_.end(), dim_, kFar);
  bounds_.insert(bounds_.end(), dim_, -kFar);
  return static_cast<std::int32_t>(boxes_.size() - 1);
}

void RangeIndex::enclose(std::int32_t box, std::int32_t node) {
  double* least = bounds_.data() + 2 * dim_ * at(box);
  double* greatest = least + dim_;
  const auto x = row(node);
  for (std::size_t j = 0; j < dim_; ++j) {
    least[j] = std::min(least[j], x[j]);
    greatest[j] = std::max(greatest[j], x[j]);
  }
  const double gap = 1.0 / points_.inverse_gaps[at(node)];
  Box& b = boxes_[at(box)];
  b.gap = std::max(b.gap, gap);
  b.range = std::max(b.range, points_.reaches[at(node)] * gap);
}

// Splits the nodes at the median of the widest axis, recursively.
void RangeIndex::fill(std::int32_t box, std::span<std::int32_t> nodes) {
  check_interrupt();
  for (const std::int32_t node : nodes) enclose(box, node);
  if (nodes.size() <= kLeafNodes) {
    boxes_[at(box)].nodes.assign(nodes.begin(), nodes.end());
    for (const std::int32_t node : nodes) leaf_[at(node)] = box;
    return;
  }
  const double* least = bounds_.data() + 2 * dim_ * at(box);
  const auto width = [&](std::size_t j) { return least[dim_ + j] - least[j]; };
  std::size_t axis = 0;
  for (std::size_t j = 1; j < dim_; ++j) axis = width(j) > width(axis) ? j : axis;
  const std::size_t half = nodes.size() / 2;
  const auto along = [&](std::int32_t node) { return row(node)[axis]; };
  std::ranges::nth_element(nodes, nodes.begin() + static_cast<std::ptrdiff_t>(half), {}, along);
  const std::int32_t low = add_box(box), high = add_box(box);
  Box& b = boxes_[at(box)];
  b.low = low;
  b.axis = axis;
  b.cut = along(nodes[half]);
  fill(low, nodes.first(half));
  fill(high, nodes.subspan(half));
}

void RangeIndex::put(std::int32_t node) {
  if (leaf_[at(node)] >= 0) std::erase(boxes_[at(leaf_[at(node)])].nodes, node);
  std::int32_t box = root_for(node);
  for (enclose(box, node); boxes_[at(box)].low >= 0; enclose(box, node)) {
    const Box& b = boxes_[at(box)];
    box = b.low + (row(node)[b.axis] < b.cut ? 0 : 1);
  }
  leaf_[at(node)] = box;
  std::vector<std::int32_t>& in_leaf = boxes_[at(box)].nodes;
  in_leaf.push_back(node);
  if (in_leaf.size() <= 2 * kLeafNodes) return;
  std::vector<std::int32_t> all = std::exchange(in_leaf, {});
  fill(box, all);
}

void RangeIndex::widen(std::int32_t node) {
  const double range = points_.reaches[at(node)] / points_.inverse_gaps[at(node)];
  for (std::int32_t box = leaf_[at(node)]; box >= 0; box = boxes_[at(box)].parent) {
    boxes_[at(box)].range = std::max(boxes_[at(box)].range, range);
  }
}

void RangeIndex::candidates(std::span<const double> x, double gap, double limit, double reaches,
                            std::vector<std::int32_t>& out) const {
  std::vector<std::int32_t> stack(kTrees);
  std::iota(stack.begin(), stack.end(), 0);
  while (!stack.empty()) {
    const std::size_t box = at(stack.back());
    stack.pop_back();
    const double* least = bounds_.data() + 2 * dim_ * box;
    double square = 0.0;
    for (std::size_t j = 0; j < dim_; ++j) {
      const double apart = x[j] - std::min(std::max(x[j], least[j]), least[dim_ + j]);
      square += apart * apart;
    }
    const Box& b = boxes_[box];
    if (square > kRounding * gap * std::max(limit * b.gap, reaches * b.range)) continue;
    if (b.low < 0) {
      out.insert(out.end(), b.nodes.begin(), b.nodes.end());
    } else {
      stack.push_back(b.low);
      stack.push_back(b.low + 1);
    }
  }
}

FixedPoints::FixedPoints(const NodeRows& links, std::int64_t dim, bool flat)
    : links_(&links),
      nodes_(std::ssize(links.offsets) - 1),
      dim_(dim),
      flat_(flat),
      max_norm_(flat ? std::numeric_limits<double>::infinity() : 1.0),
      rows_(at(nodes_ * dim), kOutside),
      tiles_(at((nodes_ + kTile - 1) / kTile * kTile * dim), kOutside),
      inverse_(at((nodes_ + kTile - 1) / kTile * kTile), kInfiniteOrder),
      reaches_(at(nodes_), 0.0),
      is_placed_(at(nodes_), 0) {}

void FixedPoints::set(std::int64_t node, std::span<const double> x, double inverse) {
  std::copy(x.begin(), x.end(), rows_.begin() + node * dim_);
  put_in_tiles(tiles_, node, x);
  inverse_[at(node)] = inverse;
}

void FixedPoints::put(std::int64_t node, std::span<const double> x) {
  set(node, x, flat_ ? 1.0 : 1.0 / (1.0 - ball::square(x)));
  is_placed_[at(node)] = 1;
  if (index_) index_->put(static_cast<std::int32_t>(node));
}

// Moves a node far away from all others, so that loops need no test for removed nodes.
void FixedPoints::remove(std::int64_t node) {
  set(node, std::vector<double>(at(dim_), kOutside), kInfiniteOrder);
  is_placed_[at(node)] = 0;
}

void FixedPoints::update_reaches() {
  for (std::int32_t node = 0; node < nodes_; ++node) {
    check_interrupt();
    update_reaches({&node, 1});
  }
}

void FixedPoints::update_reaches(std::span<const std::int32_t> nodes) {
  for (const std::int32_t node : nodes) {
    double most = 0.0;
    if (has(node)) {
      for (const std::int32_t a : ancestors(node)) {
        if (has(a)) most = std::max(most, order(node, a));
      }
    }
    const bool grows = most > reaches_[at(node)];
    reaches_[at(node)] = most;
    if (grows && index_) index_->widen(node);
  }
}

Point FixedPoints::point(std::int64_t node) const {
  const auto first = rows_.begin() + node * dim_;
  return {{first, first + dim_}, 1.0 / inverse_[at(node)]};
}

Point FixedPoints::make_point(std::vector<double> x) const {
  const double square = ball::square(x);
  const double most = max_norm_ * max_norm_;
  if (square > most) {
    for (double& v : x) v *= max_norm_ / std::sqrt(square);
  }
  const double gap = flat_ ? 1.0 : 1.0 - std::min(square, most);
  return {std::move(x), gap};
}

void FixedPoints::scan(const Point& from, std::vector<double>& out) const {
  const double inverse = 1.0 / from.gap;
  for (std::size_t begin = 0; begin < out.size(); begin += kTile) {
    const auto sums = squares_in(tiles_.data() + begin * at(dim_), from.x);
    for (std::size_t i = 0; i < kTile; ++i)
      out[begin + i] = sums[i] * inverse * inverse_[begin + i];
  }
}

void FixedPoints::gather(std::span<const std::int32_t> nodes, Tiles& into) const {
  into.inverses.assign((nodes.size() + kTile - 1) / kTile * kTile, 0.0);
  into.coordinates.assign(into.inverses.size() * at(dim_), 0.0);
  for (std::int64_t i = 0; i < std::ssize(nodes); ++i) {
    put_in_tiles(into.coordinates, i, row(nodes[at(i)]));
    into.inverses[at(i)] = inverse_[at(nodes[at(i)])];
  }
}

void FixedPoints::orders(const Point& from, const Tiles& tiles, std::vector<double>& out) const {
  out.resize(tiles.inverses.size());
  const double gap = from.gap;
  for (std::size_t begin = 0; begin < out.size(); begin += kTile) {
    auto sums = squares_in(tiles.coordinates.data() + begin * at(dim_), from.x);
    for (std::size_t i = 0; i < kTile; ++i) sums[i] = sums[i] * tiles.inverses[begin + i] / gap;
    std::ranges::copy(sums, out.begin() + static_cast<std::ptrdiff_t>(begin));
  }
}

void FixedPoints::find_within(const Point& from, double limit, double reaches,
                              std::vector<std::int32_t>& nodes, std::vector<double>& orders) const {
  orders.resize(inverse_.size());
  nodes.clear();
  const auto is_near = [&](std::int32_t v) {
    return (orders[at(v)] < limit || orders[at(v)] < reaches * reach(v)) && has(v);
  };
  if (!index_) {
    scan(from, orders);
    for (std::int32_t v = 0; v < nodes_; ++v) {
      if (is_near(v)) nodes.push_back(v);
    }
    return;
  }
  index_->candidates(from.x, from.gap, limit, reaches, nodes);
  for (const std::int32_t v : nodes) orders[at(v)] = order_from(from, v);
  std::erase_if(nodes, [&](std::int32_t v) { return !is_near(v); });
  std::sort(nodes.begin(), nodes.end());
}

double FixedPoints::order_from(const Point& from, std::int64_t node) const {
  return ball::squared_distance(from.x, row(node)) * (1.0 / from.gap) * inverse_[at(node)];
}

double FixedPoints::order(std::int64_t a, std::int64_t b) const {
  return ball::squared_distance(row(a), row(b)) * inverse_[at(a)] * inverse_[at(b)];
}

double FixedPoints::order(const Point& a, std::int64_t b) const {
  return ball::squared_distance(a.x, row(b)) * inverse_[at(b)] / a.gap;
}

// The exponential map, as a Möbius addition.
Point FixedPoints::exp_map(const Point& from, std::span<const double> along, double length) const {
  std::vector<double> out(from.x);
  if (flat_) {
    for (std::size_t j = 0; j < out.size(); ++j) out[j] += length * along[j];
    return make_point(std::move(out));
  }
  const double t = std::tanh(0.5 * length);
  // Compute via x + y (y = t·along): the usual denominator cancels to 0 on a long step inwards.
  for (std::size_t j = 0; j < out.size(); ++j) out[j] += t * along[j];
  const double square = ball::square(out), below = square + from.gap * (1.0 - t * t);
  for (std::size_t j = 0; j < out.size(); ++j) {
    out[j] = (square * from.x[j] + from.gap * out[j]) / below;
  }
  return make_point(std::move(out));
}

}  // namespace spiraltorch::grow
