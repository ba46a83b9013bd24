#include "search/build.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <utility>

#include "search/query.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/runtime/parallel.hpp"

// Where a tree is cut: each time at the place of least expected cost, the number of points seen
// times the volume from which they are seen (as ray tracers' surface area heuristic). A typical
// query reaches √(order·(1−|v|²)) beyond a box.
namespace spiraltorch::search {
namespace {

constexpr std::int64_t kRowGrain = 1024;  // rows worth a thread

// Most points of a leaf: to look at some more costs less than a node of few parts.
constexpr std::int32_t kLeaf = 6 * kGroup;

constexpr std::int32_t kCut = 2 * kGroup;  // points that are not cut further
constexpr std::int32_t kSample = 512;      // points that choose a cut
constexpr std::int64_t kTypical = 10;      // neighbours for which cuts are chosen
constexpr std::int64_t kTypicalQueries = 15;
constexpr std::size_t kAxes = 16;  // coordinates that are tried for a cut
constexpr std::size_t kLine = 8;   // coordinates are taken by so many
constexpr std::array kShares{1 / 32.0, 1 / 16.0, 1 / 8.0, 1 / 4.0,   3 / 8.0,  1 / 2.0,
                             5 / 8.0,  3 / 4.0,  7 / 8.0, 15 / 16.0, 31 / 32.0};

using Keyed = std::pair<float, std::int32_t>;

// A box of points that grows; unused coordinates have the extent 0.
struct Box {
  std::vector<float> low, high;
  float inverse = std::numeric_limits<float>::max();

  explicit Box(std::size_t width) : low(width), high(width) { clear(); }
  void clear() {
    std::fill(low.begin(), low.end(), std::numeric_limits<float>::max());
    std::fill(high.begin(), high.end(), std::numeric_limits<float>::lowest());
    inverse = std::numeric_limits<float>::max();
  }
  void add(const float* lows, const float* highs, float other) {
    for (std::size_t j = 0; j < low.size(); j += kLine) {
      for (std::size_t i = j; i < j + kLine; ++i) low[i] = lows[i] < low[i] ? lows[i] : low[i];
      for (std::size_t i = j; i < j + kLine; ++i) {
        high[i] = highs[i] > high[i] ? highs[i] : high[i];
      }
    }
    inverse = std::min(inverse, other);
  }
  void add(const Box& other) { add(other.low.data(), other.high.data(), other.inverse); }
};

// Chooses and makes the cuts of one range after another.
class Cutter {
 public:
  Cutter(const TreePoints& points, const std::vector<float>& inverses, float typical,
         std::vector<std::int32_t>& order)
      : points_(points),
        inverses_(inverses),
        typical_(typical),
        order_(order),
        dim_(static_cast<std::size_t>(points.dim)),
        width_((dim_ + kLine - 1) / kLine * kLine),
        rows_(static_cast<std::size_t>(kSample) * width_),
        before_(kShares.size() + 1, Box(width_)),
        after_(width_) {}

  // Reorders [begin, end) and returns where its second part begins, a whole number of groups on.
  std::int32_t cut(std::int32_t begin, std::int32_t end) {
    const std::int32_t count = end - begin;
    sample(begin, count);
    std::size_t best_axis = 0;
    double best = std::numeric_limits<double>::infinity();
    std::int32_t position = taken_ / 2;
    for (const std::size_t axis : widest_axes()) {
      const auto [cost, at] = cheapest(axis);
      if (!(cost < best)) continue;
      best = cost;
      best_axis = axis;
      position = at;
    }
    constexpr auto kEach = static_cast<std::int32_t>(kGroup);
    const auto wanted = static_cast<std::int32_t>(std::int64_t{position} * count / taken_);
    const std::int32_t most = (count - 1) / kEach * kEach;
    const std::int32_t middle =
        std::clamp((wanted + kEach / 2) / kEach * kEach, std::min(kEach, most), most);
    split(begin, count, middle, best_axis);
    return begin + middle;
  }

 private:
  [[nodiscard]] float key(std::int32_t row, std::size_t axis) const {
    const auto at = static_cast<std::size_t>(row);
    return axis < dim_ ? points_.narrow[at * dim_ + axis] : inverses_[at];
  }

  void sample(std::int32_t begin, std::int32_t count) {
    taken_ = std::min(count, kSample);
    picked_.resize(static_cast<std::size_t>(taken_));
    for (std::int32_t i = 0; i < taken_; ++i) {
      const auto from = static_cast<std::size_t>(begin + std::int64_t{i} * count / taken_);
      const std::int32_t row = order_[from];
      picked_[static_cast<std::size_t>(i)] = row;
      std::copy_n(&points_.narrow[static_cast<std::size_t>(row) * dim_], dim_,
                  &rows_[static_cast<std::size_t>(i) * width_]);
    }
    cuts_.assign(1, 0);
    for (const double share : kShares) {
      const auto at = static_cast<std::int32_t>(std::lround(share * taken_));
      if (at > cuts_.back() && at < taken_) cuts_.push_back(at);
    }
    cuts_.push_back(taken_);
  }

  // The coordinates along which the sample spreads most, and the depth.
  [[nodiscard]] std::vector<std::size_t> widest_axes() const {
    std::vector<std::pair<float, std::size_t>> spreads;
    for (std::size_t j = 0; j < dim_; ++j) {
      float sum = 0, squares = 0;
      for (std::size_t i = j; i < picked_.size() * width_; i += width_) {
        sum += rows_[i];
        squares += rows_[i] * rows_[i];
      }
      spreads.emplace_back(sum * sum / static_cast<float>(taken_) - squares, j);
    }
    const std::size_t most = std::min(dim_, kAxes);
    std::nth_element(spreads.begin(), spreads.begin() + static_cast<std::ptrdiff_t>(most) - 1,
                     spreads.end());
    std::vector<std::size_t> out;
    for (std::size_t i = 0; i < most; ++i) out.push_back(spreads[i].second);
    std::sort(out.begin(), out.end());
    out.push_back(dim_);
    return out;
  }

  // Of all cuts across an axis: the expected cost and the place in the sample.
  std::pair<double, std::int32_t> cheapest(std::size_t axis) {
    keyed_.resize(picked_.size());
    for (std::size_t i = 0; i < picked_.size(); ++i) {
      keyed_[i] = {key(picked_[i], axis), static_cast<std::int32_t>(i)};
    }
    part(0, cuts_.size() - 1);
    const std::size_t pieces = cuts_.size() - 1;
    for (std::size_t p = 0; p < pieces; ++p) {
      Box& box = before_[p];
      box.clear();
      for (std::int32_t i = cuts_[p]; i < cuts_[p + 1]; ++i) {
        const auto at = static_cast<std::size_t>(keyed_[static_cast<std::size_t>(i)].second);
        const float* row = &rows_[at * width_];
        box.add(row, row, inverses_[static_cast<std::size_t>(picked_[at])]);
      }
    }
    costs_.assign(pieces, 0.0);
    after_.clear();
    for (std::size_t p = pieces - 1; p > 0; --p) {
      after_.add(before_[p]);
      costs_[p] = volume(after_) * (taken_ - cuts_[p]);
    }
    after_.add(before_[0]);
    std::pair<double, std::int32_t> best{volume(after_) * taken_, taken_ / 2};
    for (std::size_t p = 1; p < pieces; ++p) {
      if (p > 1) before_[p - 1].add(before_[p - 2]);
      costs_[p] += volume(before_[p - 1]) * cuts_[p];
      if (costs_[p] < best.first) best = {costs_[p], cuts_[p]};
    }
    return best;
  }

  // Orders the sample by key as far as the cuts [first, last] tell it apart.
  void part(std::size_t first, std::size_t last) {
    if (last - first < 2) return;
    const std::size_t middle = (first + last) / 2;
    std::nth_element(keyed_.begin() + cuts_[first], keyed_.begin() + cuts_[middle],
                     keyed_.begin() + cuts_[last]);
    part(first, middle);
    part(middle, last);
  }

  // From where a typical query sees into the box; scaled, so that many dimensions do not end at 0.
  [[nodiscard]] double volume(const Box& box) const {
    const double reach = 2 * std::sqrt(typical_ / box.inverse);
    double out = 1.0;
    for (std::size_t j = 0; j < dim_; ++j) out *= (box.high[j] - box.low[j] + reach) * 4.0;
    return out;
  }

  void split(std::int32_t begin, std::int32_t count, std::int32_t middle, std::size_t axis) {
    keyed_.resize(static_cast<std::size_t>(count));
    const auto from = order_.begin() + begin;
    std::transform(from, from + count, keyed_.begin(), [&](std::int32_t row) {
      return Keyed{key(row, axis), row};
    });
    std::nth_element(keyed_.begin(), keyed_.begin() + middle, keyed_.end());
    std::transform(keyed_.begin(), keyed_.end(), from, [](const Keyed& k) { return k.second; });
  }

  const TreePoints& points_;
  const std::vector<float>& inverses_;
  double typical_;
  std::vector<std::int32_t>& order_;
  std::size_t dim_, width_;
  std::int32_t taken_ = 0;
  std::vector<std::int32_t> picked_, cuts_;  // rows; places in the sample, its ends included
  std::vector<float> rows_;                  // of the sample
  std::vector<Keyed> keyed_;
  std::vector<Box> before_;
  Box after_;
  std::vector<double> costs_;
};

// The order that a typical row's k-th neighbour has.
float typical_order(const TreePoints& x, const std::vector<float>& inverses) {
  const std::int64_t k = std::min(kTypical, x.count - 1);
  const std::int64_t queries = std::min(kTypicalQueries, x.count);
  std::vector<float> found(static_cast<std::size_t>(queries));
  parallel_blocks(queries, 1, [&](std::int64_t q, std::int64_t, std::int64_t) {
    const float* u = x.narrow.data() + q * x.count / queries * x.dim;
    std::vector<float> orders(inverses.size());
    for (std::size_t i = 0; i < orders.size(); ++i) {
      const float* v = x.narrow.data() + i * static_cast<std::size_t>(x.dim);
      float sum = 0;
      for (std::int64_t j = 0; j < x.dim; ++j) sum += (u[j] - v[j]) * (u[j] - v[j]);
      orders[i] = sum * inverses[i];
    }
    std::nth_element(orders.begin(), orders.begin() + k, orders.end());
    found[static_cast<std::size_t>(q)] = orders[static_cast<std::size_t>(k)];
  });
  const auto middle = found.begin() + std::ssize(found) / 2;
  std::nth_element(found.begin(), middle, found.end());
  return *middle;
}

// Of 1−|v|², by row.
std::vector<float> inverses_of(const TreePoints& x) {
  std::vector<float> out(static_cast<std::size_t>(x.count), 1.0F);
  if (x.flat) return out;
  parallel_for(x.count, kRowGrain, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t i = begin; i < end; ++i) {
      const double gap = x.wide.empty() ? gap_of(x.narrow.data() + i * x.dim, x.dim)
                                        : gap_of(x.wide.data() + i * x.dim, x.dim);
      out[static_cast<std::size_t>(i)] = static_cast<float>(1.0 / gap);
    }
  });
  return out;
}

// A tree as ranges of an order of the rows. All begin at whole groups.
struct Cuts {
  std::vector<std::int32_t> order;
  // By node, breadth first: where its up to 16 parts begin, and where the last one ends. A part of
  // more than a leaf's points is a node, the next one that is not yet a part.
  std::vector<std::vector<std::int32_t>> nodes;
};

Cuts cut_points(const TreePoints& x, const std::vector<float>& inverses) {
  Cuts out;
  out.order.resize(static_cast<std::size_t>(x.count));
  std::iota(out.order.begin(), out.order.end(), 0);
  const auto all = static_cast<std::int32_t>(x.count);
  if (all <= kMostGroups * kGroup) return out;  // looked at as a whole
  const float typical = typical_order(x, inverses);
  std::vector<std::pair<std::int32_t, std::int32_t>> level{{0, all}};
  while (!level.empty()) {
    std::vector<std::vector<std::int32_t>> nodes(level.size());  // where their parts begin
    parallel_for(std::ssize(level), 1, [&](std::int64_t from, std::int64_t to) {
      Cutter cutter(x, inverses, typical, out.order);
      for (std::int64_t i = from; i < to; ++i) {
        check_interrupt();
        const auto [begin, end] = level[static_cast<std::size_t>(i)];
        std::vector<std::int32_t>& parts = nodes[static_cast<std::size_t>(i)];
        parts = {begin, end};
        while (std::ssize(parts) <= kGroup) {  // the largest is cut next
          std::size_t largest = 0;
          for (std::size_t p = 1; p + 1 < parts.size(); ++p) {
            if (parts[p + 1] - parts[p] > parts[largest + 1] - parts[largest]) largest = p;
          }
          if (parts[largest + 1] - parts[largest] <= kCut) break;
          parts.insert(parts.begin() + static_cast<std::ptrdiff_t>(largest) + 1,
                       cutter.cut(parts[largest], parts[largest + 1]));
        }
      }
    });
    std::vector<std::pair<std::int32_t, std::int32_t>> next;
    for (std::vector<std::int32_t>& parts : nodes) {
      for (std::size_t p = 0; p + 1 < parts.size(); ++p) {
        if (parts[p + 1] - parts[p] > kLeaf) next.emplace_back(parts[p], parts[p + 1]);
      }
      out.nodes.push_back(std::move(parts));
    }
    level = std::move(next);
  }
  return out;
}

constexpr float kFar = 1e15F;  // where there is no point; its square is finite

struct Arrays {
  std::vector<float> boxes, groups;
  std::vector<std::int32_t> children, positions;
  std::shared_ptr<const void> owner;  // of `wide`
};

void put_groups(const TreePoints& x, const std::vector<float>& inverses,
                const std::vector<std::int32_t>& order, Arrays& out) {
  const std::int64_t groups = (x.count + kGroup - 1) / kGroup, size = group_floats(x.dim);
  out.groups.resize(at(groups * size));
  parallel_for(groups, kRowGrain / kGroup, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t g = begin; g < end; ++g) {
      float* to = &out.groups[at(g * size)];
      for (std::int64_t i = 0; i < kGroup; ++i) {
        const std::int64_t position = g * kGroup + i;
        const std::int32_t row = position < x.count ? order[at(position)] : -1;
        for (std::int64_t j = 0; j < x.dim; ++j) {
          to[j * kGroup + i] = row < 0 ? kFar : x.narrow[at(row * x.dim + j)];
        }
        to[x.dim * kGroup + i] = row < 0 ? 1.0F : inverses[at(row)];
        std::memcpy(&to[(x.dim + 1) * kGroup + i], &row, sizeof row);
      }
    }
  });
}

// The box of some places, as number `i` of a node's.
void put_box(const Arrays& a, std::int64_t dim, std::int64_t begin, std::int64_t end, float* node,
             std::int64_t i) {
  for (std::int64_t j = 0; j <= dim; ++j) {
    float low = std::numeric_limits<float>::max(), high = std::numeric_limits<float>::lowest();
    for (std::int64_t p = begin; p < end; ++p) {
      const float x = a.groups[at(p / kGroup * group_floats(dim) + j * kGroup + p % kGroup)];
      low = std::min(low, x);
      high = std::max(high, x);
    }
    node[2 * j * kGroup + i] = low;
    if (j < dim) node[(2 * j + 1) * kGroup + i] = high;
  }
}

// The box of a node's `parts`, as number `i` of another one's.
void join_boxes(const float* from, std::int64_t parts, std::int64_t dim, float* node,
                std::int64_t i) {
  for (std::int64_t line = 0; line <= 2 * dim; ++line) {
    const float* x = from + line * kGroup;
    node[line * kGroup + i] =
        line % 2 == 1 ? *std::max_element(x, x + parts) : *std::min_element(x, x + parts);
  }
}

std::int32_t leaf_number(std::int32_t begin, std::int32_t end) {
  constexpr auto kEach = static_cast<std::int32_t>(kGroup);
  return ~(begin / kEach << kLeafBits | ((end - begin + kEach - 1) / kEach - 1));
}

void put_nodes(const Cuts& cuts, std::int64_t dim, Arrays& out) {
  const std::int64_t nodes = std::ssize(cuts.nodes), size = box_floats(dim);
  out.boxes.assign(at(nodes * size), kFar);
  out.children.assign(at(nodes * kGroup), 0);
  std::int32_t next = 1;
  for (std::int64_t n = 0; n < nodes; ++n) {
    const std::vector<std::int32_t>& parts = cuts.nodes[at(n)];
    for (std::int64_t p = 0; p + 1 < std::ssize(parts); ++p) {
      const std::int32_t begin = parts[at(p)], end = parts[at(p + 1)];
      out.children[at(n * kGroup + p)] = end - begin > kLeaf ? next++ : leaf_number(begin, end);
    }
  }
  parallel_for(nodes, 16, [&](std::int64_t from, std::int64_t to) {
    for (std::int64_t n = from; n < to; ++n) {
      const std::vector<std::int32_t>& parts = cuts.nodes[at(n)];
      for (std::int64_t p = 0; p + 1 < std::ssize(parts); ++p) {
        if (out.children[at(n * kGroup + p)] >= 0) continue;
        put_box(out, dim, parts[at(p)], parts[at(p + 1)], &out.boxes[at(n * size)], p);
      }
    }
  });
  for (std::int64_t n = nodes - 1; n >= 0; --n) {  // parts come after their nodes
    for (std::int64_t p = 0; p + 1 < std::ssize(cuts.nodes[at(n)]); ++p) {
      const std::int32_t child = out.children[at(n * kGroup + p)];
      if (child < 0) continue;
      join_boxes(&out.boxes[at(child * size)], std::ssize(cuts.nodes[at(child)]) - 1, dim,
                 &out.boxes[at(n * size)], p);
    }
  }
}

// What most rows' neighbours do not exceed, asked of the tree itself.
void measure_reaches(Tree& tree) {
  constexpr std::int64_t kRequested = 100;
  tree.reaches.fill(std::numeric_limits<float>::max());
  if (tree.root < 0) return;
  std::array<std::vector<float>, Tree::kReaches> found;
  for (std::vector<float>& orders : found) orders.resize(at(kRequested));
  const std::int64_t most = std::min(std::int64_t{1} << (2 * (Tree::kReaches - 1)), tree.count - 1);
  parallel_for(kRequested, 4, [&](std::int64_t begin, std::int64_t end) {
    std::vector<double> point(at(tree.dim));
    std::vector<Hit> hits;
    for (std::int64_t q = begin; q < end; ++q) {
      const std::int64_t row = q * tree.count / kRequested;
      tree.point(row, point.data());
      search_tree(tree, {.point = point.data(), .k = most, .skip = row}, hits);
      for (std::size_t r = 0; r < found.size(); ++r) {
        const std::int64_t k = std::min(std::int64_t{1} << (2 * r), most);
        found[r][at(q)] = static_cast<float>(hits[at(k - 1)].order);
      }
    }
  });
  for (std::size_t r = 0; r < found.size(); ++r) {
    const auto last = found[r].begin() + kRequested * 9 / 10;
    std::nth_element(found[r].begin(), last, found[r].end());
    tree.reaches[r] = std::max(*last, std::numeric_limits<float>::min());
  }
}

}  // namespace

Tree build_tree(const TreePoints& points, std::shared_ptr<const void> owner) {
  const std::vector<float> inverses = inverses_of(points);
  Cuts cuts = cut_points(points, inverses);
  const auto arrays = std::make_shared<Arrays>();
  arrays->owner = std::move(owner);
  arrays->positions.resize(cuts.order.size());
  for (std::size_t i = 0; i < cuts.order.size(); ++i) {
    arrays->positions[at(cuts.order[i])] = static_cast<std::int32_t>(i);
  }
  put_groups(points, inverses, cuts.order, *arrays);
  put_nodes(cuts, points.dim, *arrays);
  Tree out;
  out.count = points.count;
  out.dim = points.dim;
  out.flat = points.flat;
  if (cuts.nodes.empty()) out.root = leaf_number(0, static_cast<std::int32_t>(points.count));
  out.boxes = arrays->boxes;
  out.children = arrays->children;
  out.groups = arrays->groups;
  out.positions = arrays->positions;
  out.wide = points.wide;
  out.memory = arrays;
  measure_reaches(out);
  return out;
}

}  // namespace spiraltorch::search
