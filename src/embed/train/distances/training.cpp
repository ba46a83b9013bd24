#include "embed/train/distances/training.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <limits>
#include <numeric>
#include <span>
#include <utility>
#include <vector>

#include "base/index.hpp"
#include "embed/ball.hpp"
#include "embed/device_copy.hpp"
#include "embed/query/point_table.hpp"
#include "embed/train/distances/construction.hpp"
#include "embed/train/distances/paths.hpp"
#include "embed/train/distances/spectral.hpp"
#include "runtime/distance_epoch.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/runtime/backend.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch {
namespace {

// The epochs of the goal "distances": sparse stress minimisation with random pivots, on the host or
// on a GPU.

constexpr std::int64_t kPivots = 64;  // pivots per epoch
constexpr std::size_t kNear = 32;     // neighbours per node
// The first Philox block of the pivots' random stream. The stream of random_direction begins at 5
// << 60.
constexpr std::uint64_t kBlocks = std::uint64_t{6} << 60;
constexpr std::int64_t kGrain = 64;  // the fewest steps per thread
// nodes per block of the deterministic sum
constexpr std::int64_t kBlock = 256;
// Levenberg damping, relative to the sum of the pairs' weights
constexpr double kDamping = 0.03;
constexpr double kSmall = 1e-3;       // above this, log is as accurate as log1p, and faster
constexpr double kLongestStep = 1.0;  // in hyperbolic distance

// Returns a stride that samples about 512 nodes, which are enough to estimate the scale.
std::int64_t scale_stride(std::int64_t nodes) { return std::max<std::int64_t>(1, nodes / 512); }

// An epoch's pivots and their path lengths.
struct Pivots {
  std::vector<std::int32_t> vertices;
  std::vector<float> lengths;  // one row per pivot, with the lengths to all nodes
  std::size_t row;             // the row stride of `lengths`

  [[nodiscard]] double length(std::size_t drawn, std::size_t vertex) const {
    return lengths[drawn * row + vertex];
  }
};

// One node's Gauss-Newton step: accumulates its pairs, then solves the normal equations.
class GaussNewtonStep {
 public:
  GaussNewtonStep(const std::vector<double>& points, std::size_t dim)
      : points_(points), dim_(dim), direction_(dim), pull_(dim), normal_(dim * dim) {}

  void begin(std::size_t vertex) {
    x_ = points_.data() + vertex * dim_;
    gap_ = 1.0 - ball::square({x_, dim_});
    std::fill(pull_.begin(), pull_.end(), 0.0);
    std::fill(normal_.begin(), normal_.end(), 0.0);
    weights_ = 0.0;
  }

  // Adds a weighted pair whose distance should be `length`.
  double add(std::size_t other, double length, double weight) {
    const double* y = points_.data() + other * dim_;
    double apart = 0.0, square = 0.0;
    for (std::size_t k = 0; k < dim_; ++k) {
      direction_[k] = y[k] - x_[k];
      apart += direction_[k] * direction_[k];
      square += y[k] * y[k];
    }
    if (!(apart > 0)) return 0.0;  // coinciding points give no direction
    const double gaps = gap_ * (1.0 - square);
    // The distance is 2·asinh(√t) = log(1 + 2t + 2√(t(1+t))), with t = apart / gaps.
    const double root = std::sqrt(apart * (apart + gaps));
    const double over = 2.0 * (apart + root) / gaps;
    const double distance = over > kSmall ? std::log(1.0 + over) : std::log1p(over);
    const double by = 1.0 / root;
    for (std::size_t k = 0; k < dim_; ++k)
      direction_[k] = (gap_ * direction_[k] - apart * x_[k]) * by;
    const double pull = weight * (distance - length);
    for (std::size_t k = 0; k < dim_; ++k) {
      pull_[k] += pull * direction_[k];
      const double weighted = weight * direction_[k];
      double* row = normal_.data() + k * dim_;
      for (std::size_t l = 0; l <= k; ++l) row[l] += weighted * direction_[l];
    }
    weights_ += weight;
    return distance;
  }

  // Solves by Cholesky decomposition, and moves x by the fraction `part` of the solution.
  void apply(std::span<double> x, double part) {
    if (!(weights_ > 0)) return;
    double* const a = normal_.data();
    for (std::size_t k = 0; k < dim_; ++k) {
      a[k * dim_ + k] += kDamping * weights_;
      for (std::size_t l = 0; l <= k; ++l) {
        double sum = a[k * dim_ + l];
        for (std::size_t m = 0; m < l; ++m) sum -= a[k * dim_ + m] * a[l * dim_ + m];
        a[k * dim_ + l] = l == k ? std::sqrt(sum) : sum / a[l * dim_ + l];
      }
      double sum = pull_[k];
      for (std::size_t m = 0; m < k; ++m) sum -= a[k * dim_ + m] * direction_[m];
      direction_[k] = sum / a[k * dim_ + k];
    }
    for (std::size_t k = dim_; k-- > 0;) {
      for (std::size_t m = k + 1; m < dim_; ++m) direction_[k] -= a[m * dim_ + k] * direction_[m];
      direction_[k] /= a[k * dim_ + k];
    }
    const double length = std::sqrt(ball::square(direction_));
    if (!(length > 0)) return;
    for (double& v : direction_) v /= length;
    ball::move(x, direction_, std::min(part * length, kLongestStep));
  }

 private:
  const std::vector<double>& points_;
  std::size_t dim_;
  std::vector<double> direction_, pull_;
  std::vector<double> normal_;  // the lower triangle
  const double* x_ = nullptr;
  double gap_ = 0.0;
  double weights_ = 0.0;
};

/// Moves points of the unit ball until their distances are proportional to the path lengths.
///
/// An epoch samples pivot vertices and finds the paths from them to all others. Each point then
/// takes a damped Gauss-Newton step on the relative stress Σ ((d − scale·length) / length)², summed
/// over its pairs with the pivots, which represent all vertices, and with its nearest neighbours
/// (the sparse stress of Ortmann, Klimenta & Brandes, 2016). All steps start from the same table,
/// so the result does not depend on the number of threads.
class DistanceRefinement {
 public:
  /// `radius` is the largest allowed distance from the origin.
  DistanceRefinement(const PathLengths& paths, std::int64_t dim, double radius, std::uint64_t seed)
      : paths_(paths),
        dim_(at(dim)),
        rim_(std::tanh(radius / 2)),
        shortest_(paths.mean_edge()),
        seed_(seed) {
    std::vector<std::vector<PathLengths::Neighbour>> near(at(paths.nodes()));
    parallel_for(paths.nodes(), kGrain, [&](std::int64_t begin, std::int64_t end) {
      for (std::int64_t i = begin; i < end; ++i) {
        near[at(i)] = paths.find_nearest(static_cast<std::int32_t>(i), kNear);
        std::ranges::sort(near[at(i)], {}, &PathLengths::Neighbour::vertex);
      }
    });
    begins_.push_back(0);
    for (const auto& row : near) {
      near_.insert(near_.end(), row.begin(), row.end());
      begins_.push_back(std::ssize(near_));
    }
  }

  /// Runs one epoch in place; `step` is the fraction of the Gauss-Newton step to take. Returns the
  /// average distortion before it.
  [[nodiscard]] double epoch(std::vector<double>& points, std::int64_t epoch, double step) const {
    const Pivots drawn = draw(epoch, kPivots);
    const double scale = scale_of(points, drawn);
    const std::int64_t count = paths_.nodes();
    const auto weight = [&](double length) {
      const double l = std::max(length, shortest_);
      return 1.0 / (l * l);
    };
    std::vector<double> next(points);
    struct Sum {
      double distortion = 0.0, pairs = 0.0;
    };
    std::vector<Sum> sums(at((count + kBlock - 1) / kBlock));
    parallel_blocks(count, kBlock, [&](std::int64_t block, std::int64_t begin, std::int64_t end) {
      GaussNewtonStep one(points, dim_);
      Sum& sum = sums[at(block)];
      for (std::int64_t i = begin; i < end; ++i) {
        const std::span near(near_.data() + begins_[at(i)],
                             at(begins_[at(i) + 1] - begins_[at(i)]));
        const auto add = [&](std::int32_t other, double length, double pairs) {
          const double distance = one.add(at(other), scale * length, pairs * weight(length));
          if (!(length > 0)) return;
          sum.distortion += pairs * std::abs(distance / (scale * length) - 1.0);
          sum.pairs += pairs;
        };
        one.begin(at(i));
        for (const auto& [other, length] : near) add(other, length, 1.0);
        // Pairs with the pivots approximate the pairs with all nodes that are not neighbours.
        std::array<std::size_t, kPivots> far{};
        std::size_t others = 0;
        for (std::size_t d = 0; d < drawn.vertices.size(); ++d) {
          const std::int32_t vertex = drawn.vertices[d];
          const auto found =
              std::ranges::lower_bound(near, vertex, {}, &PathLengths::Neighbour::vertex);
          if (vertex != i && (found == near.end() || found->vertex != vertex)) far[others++] = d;
        }
        const double stands_for =
            static_cast<double>(count - 1 - std::ssize(near)) / static_cast<double>(others);
        for (const std::size_t d : std::span(far).first(others)) {
          add(drawn.vertices[d], drawn.length(d, at(i)), stands_for);
        }
        const std::span x(next.data() + at(i) * dim_, dim_);
        one.apply(x, step);
        ball::keep_within(x, rim_);
      }
    });
    points.swap(next);
    Sum all;
    for (const Sum& sum : sums) {
      all.distortion += sum.distortion;
      all.pairs += sum.pairs;
    }
    return all.pairs > 0 ? all.distortion / all.pairs : 0.0;
  }

  /// Copies edges and neighbours to a GPU that has a kernel for the epochs.
  void send_to(DeviceId gpu) {
    static_assert(sizeof(PathLengths::Neighbour) == 16 && kPivots <= 64, "as in the GPU kernels");
    sent_ = {to_buffer(gpu, paths_.begins()), to_buffer(gpu, paths_.edges()),
             to_buffer(gpu, begins_), to_buffer(gpu, near_)};
  }

  /// Runs one epoch on the GPU that was passed to `send_to`.
  [[nodiscard]] double epoch_on_gpu(EmbeddingTable& table, std::int64_t epoch, double step) const {
    check_interrupt();
    const DeviceId gpu = table.narrow.device();
    const std::vector<std::int32_t> vertices = draw_pivots(epoch, kPivots);
    const auto drawn = to_buffer(gpu, vertices);
    const bool is_wide = !table.wide.empty();
    const auto points = is_wide ? table.wide.on(gpu) : table.narrow.clone().buffer();
    const auto wide = is_wide ? Buffer::allocate(gpu, points->bytes()) : nullptr;
    const double distortion = offer_of<RunDistanceEpoch>(gpu.type)(
        {.numbers = {.nodes = paths_.nodes(),
                     .places = paths_.vertices(),
                     .drawn = std::ssize(vertices),
                     .scale_stride = scale_stride(paths_.nodes()),
                     .shortest = shortest_,
                     .rim = rim_,
                     .narrow_rim = kWidestRim,
                     .step = step,
                     .damping = kDamping,
                     .longest_step = kLongestStep},
         .dim = table.narrow.cols(),
         .edges = {sent_.edge_begins.get(), sent_.edges.get()},
         .near = {sent_.near_begins.get(), sent_.near.get()},
         .drawn = drawn.get(),
         .points = points.get(),
         .wide = wide.get(),
         .narrow = table.narrow.buffer().get()});
    if (is_wide) table.wide = WidePoints(wide);
    return distortion;
  }

  /// Returns the number of pairs that an epoch processes.
  [[nodiscard]] std::int64_t pairs() const noexcept {
    return std::ssize(near_) + paths_.nodes() * std::min(kPivots, paths_.nodes());
  }

  /// Up to `wanted` random nodes, which depend on the epoch, and their path lengths.
  [[nodiscard]] Pivots draw(std::int64_t epoch, std::int64_t wanted) const {
    const std::int64_t count = paths_.nodes();
    Pivots out{.vertices = draw_pivots(epoch, wanted), .lengths = {}, .row = at(count)};
    out.lengths.resize(out.vertices.size() * out.row);
    parallel_for(std::ssize(out.vertices), 1, [&](std::int64_t begin, std::int64_t end) {
      std::vector<double> lengths(at(paths_.vertices()));
      for (std::int64_t i = begin; i < end; ++i) {
        paths_.lengths_from(out.vertices[at(i)], lengths);
        std::ranges::transform(std::span(lengths).first(out.row), out.lengths.begin() + i * count,
                               [](double length) { return static_cast<float>(length); });
      }
    });
    return out;
  }

 private:
  // Samples distinct vertices by a sparse partial Fisher-Yates shuffle.
  [[nodiscard]] std::vector<std::int32_t> draw_pivots(std::int64_t epoch,
                                                      std::int64_t wanted) const {
    const std::int64_t count = paths_.nodes();
    std::vector<std::int32_t> vertices;
    if (count <= wanted) {
      vertices.resize(at(count));
      std::iota(vertices.begin(), vertices.end(), 0);
    }
    for (std::uint64_t block = kBlocks; std::ssize(vertices) < std::min(wanted, count); ++block) {
      const auto words =
          philox_block(seed_, block, static_cast<std::uint32_t>(epoch), PhiloxDomain::embedding);
      const auto vertex = static_cast<std::int32_t>(
          std::uint64_t{words[0]} * static_cast<std::uint64_t>(count) >> 32);
      if (std::ranges::find(vertices, vertex) == vertices.end()) vertices.push_back(vertex);
    }
    return vertices;
  }

  // The scale that minimises the relative stress, on a sample of pairs.
  [[nodiscard]] double scale_of(const std::vector<double>& points, const Pivots& drawn) const {
    const std::size_t count = drawn.row;
    const std::size_t stride = at(scale_stride(paths_.nodes()));
    double squares = 0.0, products = 0.0;
    for (std::size_t d = 0; d < drawn.vertices.size(); ++d) {
      const std::span x(points.data() + at(drawn.vertices[d]) * dim_, dim_);
      const double gap = 1.0 - ball::square(x);
      for (std::size_t i = d % stride; i < count; i += stride) {
        const std::span y(points.data() + i * dim_, dim_);
        const double length = std::max(drawn.length(d, i), shortest_);
        const double apart = ball::squared_distance(x, y);
        const double ratio =
            2.0 * std::asinh(std::sqrt(apart / (gap * (1.0 - ball::square(y))))) / length;
        squares += ratio * ratio;
        products += ratio * (drawn.length(d, i) / length);
      }
    }
    return products > 0 && squares > 0 ? squares / products : 1.0;
  }

  const PathLengths& paths_;
  std::size_t dim_;
  double rim_;       // the largest allowed norm
  double shortest_;  // a floor on the lengths in the stress's weights
  std::uint64_t seed_;
  std::vector<std::int64_t> begins_;          // CSR offsets into `near_`
  std::vector<PathLengths::Neighbour> near_;  // by vertex
  struct {
    std::shared_ptr<Buffer> edge_begins, edges, near_begins, near;
  } sent_;
};

constexpr std::int64_t kEpochs = 200;
constexpr double kStep = 0.4;  // larger steps overshoot, since all points move at once
constexpr double kWideRadius = 29.0;
constexpr double kMinRadius = 0.4;    // the smallest initial radius, where space is flat within 1%
constexpr std::int64_t kTrials = 20;  // trial epochs for each start

// The radii to try for the spectral start. With a larger radius, the farthest pair dominates the
// eigenvectors.
constexpr std::array kSpectralRadii{8.0, 4.0, 2.0, 1.0, 0.5};
constexpr std::int64_t kSpectralTrials = 4;  // trial epochs for each of these radii
// above 3 dimensions, the spectral start must lower the loss by this factor to be chosen
constexpr double kClearLead = 0.8;
constexpr std::int64_t kLandmarks = 128;  // more did not lower the distortion after training

// The requested GPU if it can run this training, else the CPU.
DeviceId device_for(const EmbeddingOptions& o, std::int64_t nodes) {
  const DeviceId wanted = requested_device("HierarchyEmbedding", o.device);
  if (o.dim > DistanceEpoch::kMostDimensions || find_backend(wanted.type) == nullptr ||
      offer_of<RunDistanceEpoch>(wanted.type) == nullptr || !device_status(wanted).available) {
    return {};
  }
  const DeviceCaps gpu = find_backend(wanted.type)->driver->describe(wanted.index);
  return nodes * DistanceEpoch::kBytesOfNode <= gpu.binding_bytes ? wanted : DeviceId{};
}

class DistanceTraining final : public EpochTraining {
 public:
  DistanceTraining(const Hierarchy& hierarchy, const EmbeddingOptions& o)
      : device_(device_for(o, hierarchy.size())),
        dim_(o.dim),
        is_wide_(o.dtype == "float64"),
        radius_(is_wide_ ? kWideRadius : 2 * std::atanh(kWidestRim)),
        epochs_(o.epochs.value_or(kEpochs)),
        step_(o.lr.value_or(kStep)),
        seed_(o.seed),
        paths_(hierarchy),
        refinement_(paths_, o.dim, radius_, o.seed) {
    if (!device_.is_cpu()) refinement_.send_to(device_);
  }

  [[nodiscard]] DeviceId device() const override { return device_; }
  [[nodiscard]] std::int64_t epochs() const override { return epochs_; }
  [[nodiscard]] std::int64_t pairs() const override { return refinement_.pairs(); }

  [[nodiscard]] EmbeddingTable start(std::string_view /*op*/) const override {
    const TreeConstruction construction(paths_, dim_, seed_);
    const auto constructed = [&](double radius) {
      std::vector<double> points = construction.points(radius);
      // drops the virtual vertex that joins the components
      points.resize(static_cast<std::size_t>(paths_.nodes() * dim_));
      return points;
    };
    if (paths_.is_tree()) return table_of(constructed(radius_), is_wide_);

    // Try several initial radii: trees need the largest, while a ring fits best where space is
    // nearly flat.
    Start best;
    for (double radius = radius_; radius > kMinRadius; radius /= 2) {
      keep_better(best, constructed(radius), 0, kTrials);
    }

    // Up to three dimensions, branches cannot pass each other, so a tree start's wrong layout may
    // persist; the spectral start reflects all paths. In more dimensions the tree start catches up
    // during training, so the spectral start must win clearly.
    if (dim_ > 3) best.loss *= kClearLead;
    keep_better(best, spectral_start().values(), kSpectralTrials, kTrials);
    return table_of(best.points.values(), is_wide_);
  }

  // The step size decays to 0 in the second half.
  [[nodiscard]] double epoch(EmbeddingTable& table, std::int64_t epoch) const override {
    const double left = 1.0 - static_cast<double>(epoch) / static_cast<double>(epochs_);
    return refine(table, epoch, step_ * std::min(1.0, 2 * left));
  }

 private:
  struct Start {
    WidePoints points;
    double loss = std::numeric_limits<double>::infinity();
  };

  // Trains the points for a range of epochs, and makes them the best start if their loss is lower.
  void keep_better(Start& best, std::vector<double> points, std::int64_t begin,
                   std::int64_t end) const {
    EmbeddingTable trial = table_of(std::move(points), true);
    double loss = 0.0;
    for (std::int64_t i = begin; i < end; ++i) loss = refine(trial, i, step_);
    if (best.points.empty() || loss < best.loss) best = {trial.wide, loss};
  }

  // The points from eigenvectors, at the radius that fits best.
  [[nodiscard]] WidePoints spectral_start() const {
    const Pivots marks = refinement_.draw(kTrials, kLandmarks);
    Start best;
    for (const double radius : kSpectralRadii) {
      keep_better(best, spectral_points(marks.vertices, marks.lengths, at(dim_), radius, seed_), 0,
                  kSpectralTrials);
    }
    return best.points;
  }

  [[nodiscard]] double refine(EmbeddingTable& table, std::int64_t epoch, double step) const {
    if (!device_.is_cpu()) return refinement_.epoch_on_gpu(table, epoch, step);
    std::vector<double> points = table.wide.values();
    if (table.wide.empty()) {
      const std::vector<float> narrow = table.narrow.data();
      points.assign(narrow.begin(), narrow.end());
    }
    const double loss = refinement_.epoch(points, epoch, step);
    table = table_of(std::move(points), !table.wide.empty());
    return loss;
  }

  [[nodiscard]] EmbeddingTable table_of(std::vector<double> points, bool wide) const {
    const std::vector<float> narrow = rounded_points(points, dim_);
    const Tensor rows(std::ssize(points) / dim_, dim_, std::span<const float>(narrow), kOnHost);
    return {rows.to(device_), wide ? std::move(points) : std::vector<double>()};
  }

  DeviceId device_;
  std::int64_t dim_;
  bool is_wide_;
  double radius_;
  std::int64_t epochs_;
  double step_;
  std::uint64_t seed_;
  PathLengths paths_;
  DistanceRefinement refinement_;
};

}  // namespace

std::unique_ptr<const EpochTraining> distance_training(const Hierarchy& hierarchy,
                                                       const EmbeddingOptions& options) {
  return std::make_unique<const DistanceTraining>(hierarchy, options);
}

}  // namespace spiraltorch
