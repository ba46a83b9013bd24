#include "construct/construction.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <utility>

#include "base/long_call.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::construct {
namespace {

// Fits the core of a graph with joins (nodes with several parents). A join must lie in the caps of
// several branches, which no fixed rule achieves, so directions and radii come from gradient
// descent (Adam; Kingma and Ba 2015) on a hinge loss. Negatives are not sampled: a range search
// lists all caps near a point.

constexpr int kSteps = 300;
constexpr float kRate = 0.3F;  // the learning rate, in units of the cap's size
// the sum of the steps' learning rates between two range searches
constexpr float kTravelBetweenSearches = 3.5F;
// the hinge's initial margin in ln(chord); it decays geometrically
constexpr float kFirstMargin = 0.15F;
constexpr float kLastMargin = 0.03F;
// extra search range, for caps that may come near before the next search
constexpr float kSkin = 0.08F;
constexpr float kPush = 0.5F;  // the weight of an unrelated cap relative to an ancestor's
constexpr float kSmallestRadius = 0.007F;
constexpr std::size_t kMostNegatives = 1024;
constexpr std::int64_t kPointGrain = 256;
constexpr std::size_t kMostShards = 8;

using Points = std::vector<std::int32_t>;

// A range of points with its own gradient buffer, so that sums have a fixed order.
struct Shard {
  NodeRows negatives;
  Aligned<float> memory;
  float* by_direction = nullptr;
  std::vector<float> by_radius;
};

class Core {
 public:
  Core(CapIndex& index, const SpanningTree& tree, double largest_radius)
      : index_(index), largest_radius_(static_cast<float>(largest_radius)) {
    list_points(tree);
    const std::size_t count = rows_.size();
    directions_ = memory_.at_least(std::ssize(rows_) * stride_);
    moments_.resize(count * at(dim_ + 3));
    areas_.resize(count);
    insets_.resize(count);
    radii_.resize(count);
    scale_areas_.resize(count);
    for (std::int32_t i = 0; i < std::ssize(rows_); ++i) {
      index.caps.get_centre(rows_[at(i)], direction(i));
      set_radius(i, static_cast<float>(radius_at(index.norms[at(rows_[at(i)])])));
    }
    shards_.resize(std::clamp<std::size_t>(count / 1024, 1, kMostShards));
    for (Shard& shard : shards_) {
      shard.by_direction = shard.memory.at_least(std::ssize(rows_) * stride_);
      shard.by_radius.resize(count);
    }
  }

  // Optimises the core's rows, starting from their positions in the index. Anchors (placeholders
  // for the trees below the core) keep their norms. Afterwards the index holds the caps of all
  // these rows.
  void fit() {
    float travelled = kTravelBetweenSearches;
    for (int step = 0; step < kSteps; ++step) {
      check_interrupt();
      const float done = static_cast<float>(step) / kSteps;
      const float margin = kFirstMargin * std::pow(kLastMargin / kFirstMargin, done);
      const float rate = kRate * std::min(1.0F, 2 * (1 - done));
      const bool searches = travelled >= kTravelBetweenSearches;
      travelled = searches ? rate : travelled + rate;
      if (searches) update_index(std::exp(margin + kSkin), false);
      parallel_blocks(std::ssize(rows_), std::ssize(rows_) / std::ssize(shards_) + 1,
                      [&](std::int64_t shard, std::int64_t begin, std::int64_t end) {
                        if (searches) find_negatives(shards_[at(shard)], begin, end);
                        add_gradients(shards_[at(shard)], begin, end, margin);
                      });
      for (std::size_t i = 0; i < rows_.size(); ++i) scale_areas_[i] = areas_[at(step_scales_[i])];
      const float correction = 1 - std::pow(0.99F, static_cast<float>(step + 1));
      parallel_for(std::ssize(rows_), kPointGrain, [&](std::int64_t begin, std::int64_t end) {
        for (auto i = static_cast<std::int32_t>(begin); i < end; ++i) {
          take_step(i, rate * std::sqrt(correction));
        }
      });
      LongCall::step(std::ssize(rows_) * (step + 1) / kSteps - std::ssize(rows_) * step / kSteps);
    }
    for (std::int32_t i = 0; i < std::ssize(rows_); ++i) {
      if (!is_anchor(i)) index_.norms[at(rows_[at(i)])] = norm_at(radii_[at(i)]);
    }
    update_index(1, true);
  }

 private:
  [[nodiscard]] float* direction(std::int64_t i) const { return directions_ + i * stride_; }
  [[nodiscard]] bool is_anchor(std::int32_t i) const {
    return scaffold_.rows[at(rows_[at(i)])].node == Scaffold::kAnchor;
  }

  void set_radius(std::int32_t i, float radius) {
    const float growth = std::expm1(radius);
    radii_[at(i)] = radius;
    areas_[at(i)] = 4 / (growth + 2);
    insets_[at(i)] = 2 / (growth * (growth + 2));
  }

  // Lists the points to optimise. A point's weight is the square root of the number of nodes that
  // it represents, divided among its ancestors.
  void list_points(const SpanningTree& tree) {
    // The points are the core's nodes and anchors. A row outside the core maps to its anchor.
    Points point_of_node(at(tree.size()), -1), above;
    point_of_row_.assign(scaffold_.rows.size(), -1);
    for (std::int32_t row = 1; row < scaffold_.size(); ++row) {
      const Scaffold::Row& own = scaffold_.rows[at(row)];
      if (own.in_core) core_rows_.push_back(row);
      if (!own.in_core) {
        const std::int32_t anchor = point_of_row_[at(row)] = point_of_row_[at(own.parent)];
        weights_[at(anchor)] += own.node >= 0 ? 1.0F : 0.0F;
      } else if (own.node != Scaffold::kExtra) {
        point_of_row_[at(row)] = static_cast<std::int32_t>(rows_.size());
        if (own.node >= 0) point_of_node[at(own.node)] = point_of_row_[at(row)];
        rows_.push_back(row);
        weights_.push_back(own.node >= 0 ? 1.0F : 0.0F);
      }
    }
    std::ranges::reverse(core_rows_);

    // List each point's ancestors. For an anchor, these are its parent and the parent's ancestors.
    for (std::int32_t i = 0; i < std::ssize(rows_); ++i) {
      std::int32_t row = rows_[at(i)];
      while (row > 0 && scaffold_.rows[at(row)].node < 0) row = scaffold_.rows[at(row)].parent;
      above.clear();
      if (row > 0) tree.ancestors(scaffold_.rows[at(row)].node, above);
      if (row > 0 && is_anchor(i)) above.push_back(scaffold_.rows[at(row)].node);
      weights_[at(i)] = std::sqrt(weights_[at(i)]) / static_cast<float>(above.size() + 1);
      for (std::int32_t& node : above) node = point_of_node[at(node)];
      std::erase(above, -1);  // a root at the origin
      std::ranges::sort(above);
      ancestors_.ids.insert(ancestors_.ids.end(), above.begin(), above.end());
      ancestors_.offsets.push_back(std::ssize(ancestors_.ids));
      step_scales_.push_back(row > 0 ? point_of_row_[at(row)] : i);
    }
  }

  // Writes the points to the index. An extra row, which only groups siblings, gets the direction of
  // its first child and no cap.
  void update_index(float widening, bool with_anchors) {
    Points caps;
    for (const std::int32_t row : core_rows_) {
      const std::int32_t i = point_of_row_[at(row)], parent = scaffold_.rows[at(row)].parent;
      index_.caps.inner(row) = index_.caps.outer(row) = CapBlocks::kNever;
      if (i >= 0) index_.caps.set_centre(row, direction(i));
      if (i >= 0 && (with_anchors || !is_anchor(i))) {
        index_.caps.inner(row) = widening * std::sqrt(areas_[at(i)]);
        caps.push_back(row);
      }
      if (parent > 0 && point_of_row_[at(parent)] < 0) {
        index_.caps.set_centre(parent, index_.caps.centre(row), kLanes);
      }
    }
    index_.cover(caps);
  }

  void find_negatives(Shard& shard, std::int64_t begin, std::int64_t end) const {
    NodeRows& out = shard.negatives;
    out.offsets.assign(1, 0);
    out.ids.clear();
    Points stack, related_to = large_list<std::int32_t>(rows_.size(), -1);
    for (auto i = static_cast<std::int32_t>(begin); i < end; ++i) {
      check_interrupt();
      related_to[at(i)] = i;
      for (const std::int32_t ancestor : ancestors_.row(i)) related_to[at(ancestor)] = i;
      const std::size_t most = out.ids.size() + kMostNegatives;
      (void)index_.find(0, direction(i), 0, stack, [&](std::int64_t row) {
        const std::int32_t cap = point_of_row_[at(row)];
        if (related_to[at(cap)] != i && out.ids.size() < most) out.ids.push_back(cap);
      });
      out.offsets.push_back(std::ssize(out.ids));
    }
  }

  void add_gradients(Shard& shard, std::int64_t begin, std::int64_t end, float margin) const {
    const CoreGradient sums{
        directions_, areas_.data(), insets_.data(), shard.by_direction, shard.by_radius.data(),
        stride_,     margin};
    const auto add = kernels().add_gradient;
    for (auto i = static_cast<std::int32_t>(begin); i < end; ++i) {
      add(sums, i, ancestors_.row(i), weights_[at(i)]);
      add(sums, i, shard.negatives.row(static_cast<std::int32_t>(i - begin)),
          -kPush * weights_[at(i)]);
    }
  }

  // Takes an Adam step, with one second moment for the direction and one for the radius, and clears
  // the gradient.
  void take_step(std::int32_t i, float rate) {
    float* x = direction(i);
    float* gradient = shards_[0].by_direction + i * stride_;
    float radial = std::exchange(shards_[0].by_radius[at(i)], 0.0F);
    for (Shard& shard : std::span(shards_).subspan(1)) {
      float* part = shard.by_direction + i * stride_;
      for (std::int64_t k = 0; k < dim_; ++k) gradient[k] += std::exchange(part[k], 0.0F);
      radial += std::exchange(shard.by_radius[at(i)], 0.0F);
    }
    float* mean = &moments_[at(i * (dim_ + 3))];
    float &radial_mean = mean[dim_], &square = mean[dim_ + 1], &radial_square = mean[dim_ + 2];
    float along = 0, length = 0;
    for (std::int64_t k = 0; k < dim_; ++k) along += gradient[k] * x[k];
    for (std::int64_t k = 0; k < dim_; ++k) {  // the small terms keep moments from being subnormal
      const float tangent = std::exchange(gradient[k], 0.0F) - along * x[k];
      length += tangent * tangent;
      mean[k] += 0.1F * (tangent + 1e-20F - mean[k]);
    }
    square += 0.01F * (length + 1e-12F - square);
    const float turn = rate * std::sqrt(std::min(1.0F, scale_areas_[at(i)]) / square);
    for (std::int64_t k = 0; k < dim_; ++k) x[k] -= turn * mean[k];
    normalize({x, at(dim_)});
    if (is_anchor(i)) return;
    radial_mean += 0.1F * (radial + 1e-20F - radial_mean);
    radial_square += 0.01F * (radial * radial + 1e-12F - radial_square);
    const float radius = radii_[at(i)];
    const float move = rate * std::min(radius, 1.0F) * radial_mean / std::sqrt(radial_square);
    set_radius(i, std::clamp(radius - move, kSmallestRadius, largest_radius_));
  }

  CapIndex& index_;
  const Scaffold& scaffold_ = index_.scaffold;
  const std::int64_t dim_ = index_.caps.dim();
  const std::int64_t stride_ = (dim_ + kLanes - 1) & -kLanes;
  float largest_radius_;
  Points core_rows_;     // including extra rows, children before parents
  Points rows_;          // by point: the core's nodes and anchors
  Points point_of_row_;  // a row outside the core maps to its anchor
  Points step_scales_;   // by point: the point whose cap size scales its steps
  NodeRows ancestors_{{0}, {}};
  Aligned<float> memory_;
  float* directions_ = nullptr;
  std::vector<float> weights_, radii_, areas_, insets_, moments_, scale_areas_;
  std::vector<Shard> shards_;
};

// Thresholds on the ratio of the root's available log cap size (its level) to the size that the
// tree requires (its need). This ratio predicts whether the construction succeeds.
constexpr double kSafeRate = 0.8;
constexpr double kHopelessRate = 0.45;
constexpr double kLeastCoreRate = 0.6;
// The number of ancestors outside the spanning tree, per node and dimension, above which training
// is as good as the construction. On dependency and citation graphs the construction won at values
// of 4 and 7, and tied at 34.
constexpr std::int64_t kMostExtraAncestors = 10;
constexpr std::int64_t kMostAdvisedDims = 64;
constexpr double kStartRim = 5;   // the core's outer radius before the descent
constexpr double kCoreInset = 2;  // the core stays this far inside the leaves
// From this number of nodes on, training is slow and its MAP stays below `kLargeMap`.
constexpr std::int64_t kLargeHierarchy = 20'000;
constexpr double kLargeMap = 0.965;
constexpr double kNearlyExactMap = 0.998;

Levels graph_scale(const Scaffold& scaffold, const Precision& precision) {
  const Levels usual{precision.rim, 2};
  return usual.of_root() / scaffold.need[0] < kSafeRate ? Levels{precision.deep_rim, 2} : usual;
}

class Builder {
 public:
  Builder(const SpanningTree& tree, const Options& options, Effort effort)
      : tree_(tree), options_(options), effort_(effort) {}

  // Tries several scales: a deep tree needs its leaves farther out, and a long chain at the top of
  // a tree needs norms near 0.
  [[nodiscard]] Construction build_forest() {
    const double rim = precision_.rim, deep = precision_.deep_rim;
    Construction best;
    for (const Levels scale : {Levels{rim, 2}, {deep, 2}, {deep, 1e4}, {deep, 1e6}}) {
      if (rate(scale) < (scale.rim == rim ? kSafeRate : kHopelessRate)) continue;
      const LongCall call("construct", scaffold_.size());
      index_.clear();
      if (!place_caps(index_, set_norms(scale), placement())) continue;
      Construction next = certified();
      if (next.certificate.inexact == 0) return next;
      if (!best.has_points() || next.certificate.least_map > best.certificate.least_map) {
        best = std::move(next);
      }
      if (effort_ != Effort::exact && tree_.size() >= kLargeHierarchy &&
          best.beats_training(tree_.size())) {
        break;
      }
    }
    return best.has_points() ? std::move(best) : no_room();
  }

  [[nodiscard]] Construction build_graph() {
    const Levels scale = graph_scale(scaffold_, precision_);
    const auto core = std::ranges::count(scaffold_.rows, true, &Scaffold::Row::in_core);
    const LongCall call("construct", scaffold_.size() + core);
    (void)place_caps(index_, set_norms({kStartRim, 2}), {precision_, options_.seed, true});
    std::vector<float> levels = scaffold_.need;
    for (std::size_t row = 1; row < levels.size(); ++row) {
      levels[row] *= static_cast<float>(hanging_rate(options_.dim));
      const Scaffold::Row& own = scaffold_.rows[row];
      if (!own.in_core || own.node == Scaffold::kAnchor)
        index_.norms[row] = scale.norm(levels[row]);
    }
    Core(index_, tree_, scale.rim - kCoreInset).fit();
    return place_caps(index_, levels, placement()) ? certified() : no_room();
  }

 private:
  [[nodiscard]] double rate(Levels scale) const { return scale.of_root() / scaffold_.need[0]; }

  [[nodiscard]] PlacementOptions placement() const {
    const std::int64_t share = effort_ == Effort::utmost ? tree_.size() / 4 : tree_.size() / 50;
    return {precision_, options_.seed, false, 4 + (effort_ == Effort::exact ? 0 : share)};
  }

  [[nodiscard]] Construction no_room() const {
    return {.obstacle = text(options_.dim, options_.dim == 1 ? " dimension" : " dimensions", " in ",
                             options_.dtype, " cannot hold the caps of ", tree_.size(),
                             " nodes of depth ", tree_.depth())};
  }

  std::vector<float> set_norms(Levels scale) {
    std::vector<float> levels = scale.assign(scaffold_);
    parallel_for(scaffold_.size() - 1, 1 << 14, [&](std::int64_t begin, std::int64_t end) {
      for (std::int64_t i = begin; i < end; ++i) {
        index_.norms[at(i + 1)] = scale.norm(levels[at(i + 1)]);
      }
    });
    return levels;
  }

  [[nodiscard]] Construction certified() const {
    Construction out;
    out.certificate = options_.dtype == "float64" ? write(out.wide) : write(out.narrow);
    return out;
  }

  template <class T>
  Certificate write(std::vector<T>& points) const {
    const std::int64_t dim = options_.dim;
    points = large_list<T>(at(tree_.size() * dim));
    parallel_for(scaffold_.size(), 1 << 12, [&](std::int64_t begin, std::int64_t end) {
      for (std::int64_t row = std::max<std::int64_t>(begin, 1); row < end; ++row) {
        const std::int32_t node = scaffold_.rows[at(row)].node;
        if (node >= 0) index_.caps.get_point(row, index_.norms[at(row)], &points[at(node * dim)]);
      }
    });
    return certify(points.data(), index_, tree_, precision_);
  }

  const SpanningTree& tree_;
  const Options& options_;
  Effort effort_;
  const Precision precision_ = Precision::of(options_.dtype == "float64");
  const Scaffold scaffold_{tree_, options_.dim, precision_.rim};
  CapIndex index_{scaffold_, options_.dim};
};

bool is_too_dense(const SpanningTree& tree, std::int64_t dim) {
  return tree.is_dense() || tree.extra() > kMostExtraAncestors * tree.size() * dim;
}

// Returns whether a graph that has nodes with several parents is worth constructing.
bool accepts(const SpanningTree& tree, const Options& options) {
  if (options.dim < 4 || is_too_dense(tree, options.dim)) return false;
  const Precision precision = Precision::of(options.dtype == "float64");
  const Scaffold scaffold(tree, options.dim, precision.rim);
  return graph_scale(scaffold, precision).of_root() / scaffold.need[0] >= kLeastCoreRate;
}

// Explains why the graph is not worth constructing, and names the smallest dimension in which it
// would be.
std::string describe_obstacle(const SpanningTree& tree, const Options& options) {
  const auto is_refused = [&](std::int64_t dim) {
    return !accepts(tree, {dim, options.dtype, options.seed});
  };
  const auto reason = [&](std::int64_t dim) {
    return is_too_dense(tree, dim) ? "too many nodes have several parents for "
                                   : text("the caps of depth ", tree.depth(), " do not fit in ");
  };
  const std::int64_t most = std::max(options.dim, kMostAdvisedDims);
  if (is_refused(most)) return text(reason(most), "any dimension up to ", most);
  std::vector<std::int64_t> dims(at(most - options.dim + 1));
  std::iota(dims.begin(), dims.end(), options.dim);
  return text(reason(options.dim), options.dim, " dimensions, and the construction needs at least ",
              *std::ranges::partition_point(dims, is_refused));
}

}  // namespace

bool Construction::beats_training(std::int64_t nodes) const {
  return has_points() &&
         certificate.least_map >= (nodes >= kLargeHierarchy ? kLargeMap : kNearlyExactMap);
}

Construction construct(NodeRows parents, std::vector<std::int32_t> order, const Options& options,
                       Effort effort) {
  if (options.dim < 2) return {.obstacle = "caps need at least 2 dimensions"};
  const double allowed = static_cast<double>(kMostExtraAncestors * std::ssize(order)) *
                         static_cast<double>(std::max(options.dim, kMostAdvisedDims));
  const auto most_extra = static_cast<std::int64_t>(
      effort == Effort::utmost ? kMostPairs : std::min<double>(allowed, kMostPairs));
  const SpanningTree tree(parents, std::move(order), most_extra);
  parents = {};
  const bool is_judged = effort != Effort::utmost && !tree.joins().empty();
  if (tree.is_dense() || (is_judged && !accepts(tree, options))) {
    return {.obstacle = describe_obstacle(tree, options)};
  }
  Builder builder(tree, options, effort);
  return tree.joins().empty() ? builder.build_forest() : builder.build_graph();
}

}  // namespace spiraltorch::construct
