#include "embed/grow/range_index.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <numeric>
#include <utility>

#include "base/index.hpp"
#include "spiraltorch/base/interrupt.hpp"

namespace spiraltorch::grow {
namespace {

constexpr std::int32_t kTrees = 14;      // one per factor 8 of 1 − |x|², down to 1e-12
constexpr std::size_t kLeafNodes = 16;   // at most, when a leaf is made
constexpr double kRounding = 1 + 1e-12;  // so that rounding never excludes a node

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

std::span<const double> RangeIndex::row(std::int32_t node) const {
  return points_.rows.subspan(at(node) * dim_, dim_);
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

}  // namespace spiraltorch::grow
