#include "embed/train/distances/training.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

#include "embed/query/point_table.hpp"
#include "embed/train/distances/construction.hpp"
#include "embed/train/distances/paths.hpp"
#include "embed/train/distances/refinement.hpp"
#include "runtime/distance_epoch.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/runtime/backend.hpp"

namespace spiraltorch {
namespace {

constexpr std::int64_t kEpochs = 200;
constexpr double kStep = 0.4;  // larger steps overshoot, since all points move at once
constexpr double kWideRadius = 29.0;
constexpr double kMinRadius = 0.4;    // the smallest initial radius, where space is flat within 1%
constexpr std::int64_t kTrials = 20;  // trial epochs for each start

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
    // Tries several initial radii: trees need the largest, while a ring fits best where space is
    // nearly flat.
    WidePoints best;
    double least = std::numeric_limits<double>::infinity();
    for (double radius = radius_; radius > kMinRadius; radius /= 2) {
      EmbeddingTable trial = table_of(constructed(radius), true);
      double loss = 0.0;
      for (std::int64_t i = 0; i < kTrials; ++i) loss = refine(trial, i, step_);
      if (best.empty() || loss < least) best = trial.wide;
      least = std::min(loss, least);
    }
    return table_of(best.values(), is_wide_);
  }

  // The step size decays to 0 in the second half.
  [[nodiscard]] double epoch(EmbeddingTable& table, std::int64_t epoch) const override {
    const double left = 1.0 - static_cast<double>(epoch) / static_cast<double>(epochs_);
    return refine(table, epoch, step_ * std::min(1.0, 2 * left));
  }

 private:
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
