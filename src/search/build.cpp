#include <algorithm>
#include <cmath>
#include <numeric>
#include <utility>

#include "search/query.hpp"
#include "search/tree.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/runtime/parallel.hpp"

// Splits are chosen by the least expected cost: the number of points times the volume from which
// queries reach them, like the surface area heuristic of ray tracing. A typical query reaches
// √(t·(1−|v|²)) beyond a box with points v, where t is the distance key of its k-th neighbour (see
// tree.hpp).
namespace spiraltorch::search {
namespace {

constexpr std::int64_t kRowGrain = 1024;  // the fewest rows per thread

// The most points in a leaf. Scanning them costs less than visiting a small node.
constexpr std::int32_t kLeaf = 6 * kGroup;

constexpr std::int32_t kCut = 2 * kGroup;  // ranges of this size are not split
constexpr std::int32_t kSample = 512;      // sample size for choosing a split
constexpr std::int64_t kTypical = 10;      // the k for which splits are optimised
constexpr std::int64_t kTypicalQueries = 15;
constexpr std::size_t kAxes = 16;  // coordinates tried for a split
constexpr std::size_t kLine = 8;   // coordinates are padded to a multiple of this
constexpr std::array kShares{1 / 32.0, 1 / 16.0, 1 / 8.0, 1 / 4.0,   3 / 8.0,  1 / 2.0,
                             5 / 8.0,  3 / 4.0,  7 / 8.0, 15 / 16.0, 31 / 32.0};

using Keyed = std::pair<float, std::int32_t>;

// A growing bounding box. Padding coordinates have the extent 0.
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

// Chooses and applies the split of one range at a time.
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

  // Partitions [begin, end), and returns the start of the second part, which is a multiple of the
  // group size.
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

  // Returns the axes to try: the sample's widest coordinates, and the depth axis.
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

  // The cheapest split along an axis: its expected cost and its position in the sample.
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

  // Partially sorts the sample by key, enough to separate it at the splits [first, last].
  void part(std::size_t first, std::size_t last) {
    if (last - first < 2) return;
    const std::size_t middle = (first + last) / 2;
    std::nth_element(keyed_.begin() + cuts_[first], keyed_.begin() + cuts_[middle],
                     keyed_.begin() + cuts_[last]);
    part(first, middle);
    part(middle, last);
  }

  // The volume from which a typical query reaches the box, scaled so that it does not underflow in
  // many dimensions.
  [[nodiscard]] double volume(const Box& box) const {
    const double reach = 2 * std::sqrt(typical_ / box.inverse);
    double out = 1.0;
    for (std::size_t j = 0; j < dim_; ++j) out *= (box.high[j] - box.low[j] + reach) * 4.0;
    return out;
  }

  void split(std::int32_t begin, std::int32_t count, std::int32_t middle, std::size_t axis) {
    keyed_.resize(static_cast<std::size_t>(count));
    const auto from = order_.begin() + begin;
    std::transform(from, from + count, keyed_.begin(),
                   [&](std::int32_t row) { return Keyed{key(row, axis), row}; });
    std::nth_element(keyed_.begin(), keyed_.begin() + middle, keyed_.end());
    std::transform(keyed_.begin(), keyed_.end(), from, [](const Keyed& k) { return k.second; });
  }

  const TreePoints& points_;
  const std::vector<float>& inverses_;
  double typical_;
  std::vector<std::int32_t>& order_;
  std::size_t dim_, width_;
  std::int32_t taken_ = 0;
  // the sampled rows, and the split positions including both ends
  std::vector<std::int32_t> picked_, cuts_;
  std::vector<float> rows_;  // the sample's coordinates
  std::vector<Keyed> keyed_;
  std::vector<Box> before_;
  Box after_;
  std::vector<double> costs_;
};

// Estimates the distance key (`order`) of a typical row's k-th neighbour.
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

// Returns 1/(1−|v|²) for each point v.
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

// A tree as ranges of a permutation of the rows. Each range begins at a group boundary.
struct Cuts {
  std::vector<std::int32_t> order;
  // For each node, breadth first, the boundaries of its up to 16 parts. Parts larger than a leaf
  // become the following nodes, in order.
  std::vector<std::vector<std::int32_t>> nodes;
};

Cuts cut_points(const TreePoints& x, const std::vector<float>& inverses) {
  Cuts out;
  out.order.resize(static_cast<std::size_t>(x.count));
  std::iota(out.order.begin(), out.order.end(), 0);
  const auto all = static_cast<std::int32_t>(x.count);
  if (all <= kMostGroups * kGroup) return out;  // this few points form a single leaf
  const float typical = typical_order(x, inverses);
  std::vector<std::pair<std::int32_t, std::int32_t>> level{{0, all}};
  while (!level.empty()) {
    std::vector<std::vector<std::int32_t>> nodes(level.size());  // the boundaries of their parts
    parallel_for(std::ssize(level), 1, [&](std::int64_t from, std::int64_t to) {
      Cutter cutter(x, inverses, typical, out.order);
      for (std::int64_t i = from; i < to; ++i) {
        check_interrupt();
        const auto [begin, end] = level[static_cast<std::size_t>(i)];
        std::vector<std::int32_t>& parts = nodes[static_cast<std::size_t>(i)];
        parts = {begin, end};
        while (std::ssize(parts) <= kGroup) {  // split the largest part next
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

constexpr float kFar = 1e15F;  // coordinate of padding; its square is finite

struct Arrays {
  std::vector<float> boxes, groups;
  std::vector<std::int32_t> children, positions;
  std::shared_ptr<const void> owner;  // owns `wide`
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

// Writes the bounding box of a range of positions as box `i` of a node.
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

// Writes the union of a child's boxes as box `i` of its parent.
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
  for (std::int64_t n = nodes - 1; n >= 0; --n) {  // children come after their parents
    for (std::int64_t p = 0; p + 1 < std::ssize(cuts.nodes[at(n)]); ++p) {
      const std::int32_t child = out.children[at(n * kGroup + p)];
      if (child < 0) continue;
      join_boxes(&out.boxes[at(child * size)], std::ssize(cuts.nodes[at(child)]) - 1, dim,
                 &out.boxes[at(n * size)], p);
    }
  }
}

// Measures `Tree::reaches` by sample queries.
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
