#include "construct/certificate.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/long_call.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::construct {
namespace {

// Compares the caps that contain a node with the node's ancestors. Each thread has its own
// instance.
template <class T>
class NodeCheck {
 public:
  NodeCheck(const T* points, const CapIndex& index, const SpanningTree& tree, float slack)
      : points_(points), index_(index), tree_(tree), slack_(slack), x_(at(dim_)) {}

  // Returns whether the caps that contain the row's node are exactly those of its ancestors.
  bool run(std::int64_t row) {
    node_ = index_.scaffold.rows[at(row)].node;
    index_.caps.get_centre(row, x_.data());
    holders_.clear();
    const auto check = [&](std::int64_t cap) {
      const std::int32_t other = index_.scaffold.rows[at(cap)].node;
      if (other < 0 || other == node_ || !is_in_cap(point(node_), point(other), dim_)) return;
      holders_.push_back(other);
    };
    check(0);
    (void)index_.find(0, x_.data(), slack_, stack_, check);
    tree_.ancestors(node_, ancestors_);
    // Fast path: if the ancestors form one chain, the search has found them from the root down.
    if (std::equal(holders_.rbegin(), holders_.rend(), ancestors_.begin(), ancestors_.end())) {
      return true;
    }
    std::ranges::sort(holders_);
    std::ranges::sort(ancestors_);
    return holders_ == ancestors_;
  }

  // Returns a lower bound on the average precision of the last node checked, if it was inexact.
  // Ties count as wrong, and missed ancestors as 0.
  [[nodiscard]] double least_precision() const {
    std::vector<std::pair<double, bool>> ranked;
    for (const std::int32_t other : holders_) {
      double apart = 0, square = 0;
      for (std::int64_t k = 0; k < dim_; ++k) {
        const double u = point(node_)[k], v = point(other)[k];
        apart += (u - v) * (u - v);
        square += v * v;
      }
      ranked.emplace_back(apart / (1 - square), std::ranges::binary_search(ancestors_, other));
    }
    std::ranges::sort(ranked);
    double sum = 0, found = 0, seen = 0;
    for (const auto& [order, is_ancestor] : ranked) {
      ++seen;
      if (is_ancestor) sum += ++found / seen;
    }
    return ancestors_.empty() ? 1 : sum / static_cast<double>(ancestors_.size());
  }

 private:
  [[nodiscard]] const T* point(std::int32_t node) const { return points_ + node * dim_; }

  const T* points_;
  const CapIndex& index_;
  const SpanningTree& tree_;
  const std::int64_t dim_ = index_.caps.dim();
  float slack_;
  std::int32_t node_ = 0;
  std::vector<float> x_;
  std::vector<std::int32_t> holders_, ancestors_, stack_;
};

}  // namespace

// Checks all nodes in parallel. A node at the origin is exact, because no other cap contains it.
template <class T>
Certificate certify(const T* points, const CapIndex& index, const SpanningTree& tree,
                    Precision precision) {
  constexpr std::int64_t kBlock = 1024;
  const float slack = precision.error(cap_size(std::ranges::max(index.norms))) + 2e-6F;
  std::vector<std::pair<std::int64_t, double>> losses(at(index.scaffold.size() / kBlock + 1));
  LongCall call("certify", index.scaffold.size());
  parallel_blocks(index.scaffold.size(), kBlock,
                  [&](std::int64_t block, std::int64_t begin, std::int64_t end) {
                    NodeCheck<T> check(points, index, tree, slack);
                    for (std::int64_t row = std::max<std::int64_t>(begin, 1); row < end; ++row) {
                      if (index.scaffold.rows[at(row)].node < 0 || check.run(row)) continue;
                      ++losses[at(block)].first;
                      losses[at(block)].second += 1 - check.least_precision();
                    }
                    call.advance(end - begin);
                  });
  const auto ranked =
      std::max<std::int64_t>(1, tree.size() - std::ranges::count(tree.parent(), -1));
  Certificate out{.least_map = 1};
  for (const auto& [count, loss] : losses) {
    out.inexact += count;
    out.least_map -= loss / static_cast<double>(ranked);
  }
  return out;
}

template Certificate certify(const float*, const CapIndex&, const SpanningTree&, Precision);
template Certificate certify(const double*, const CapIndex&, const SpanningTree&, Precision);

}  // namespace spiraltorch::construct
