#include "embed/train/tiles/training.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <optional>
#include <type_traits>

#include "base/index.hpp"
#include "embed/goal.hpp"
#include "embed/train/tiles/distributed_engine.hpp"
#include "embed/train/tiles/engine.hpp"

namespace spiraltorch::tiles {
namespace {

// Returns the smallest allowed 1 − |x|². For a small and shallow hierarchy it keeps the points
// inside the boundary of a default PoincareBall, so that the ball's functions give the same
// distances as the embedding.
double gap_of(const EmbeddingOptions& o, std::int64_t nodes, std::int64_t pairs) {
  constexpr std::int64_t kCrowded = 20'000, kDeep = 16;
  const bool has_room = o.dim >= 3 && nodes < kCrowded && pairs <= kDeep * nodes;
  return has_room && o.dtype == "float32" ? 2.1e-5 : 0.0;
}

// Each position's weight as a negative during burn-in; empty if all are equal.
std::vector<float> emphasis_of(const TrainingLinks& links, double power) {
  if (power == 0 || links.links.ids.empty()) return {};
  std::vector<double> weights = degree_weights(links.links, 1.0);
  const double most = std::ranges::max(weights);
  for (double& weight : weights) weight = std::pow(weight / most, power);
  const double mean =
      std::accumulate(weights.begin(), weights.end(), 0.0) / static_cast<double>(weights.size());
  std::vector<float> out;
  out.reserve(weights.size());
  for (const std::int32_t node : links.forest.preorder) {
    out.push_back(static_cast<float>(weights[at(node)] / mean));
  }
  return out;
}

// Every rank holds the whole table. It moves its own rows, and gets the others after each epoch.
template <class T>
class Replica {
 public:
  Replica(distributed::Group& group, const TrainingLinks& links, std::int64_t dim,
          std::int64_t draws)
      : group_(group),
        preorder_(links.forest.preorder),
        whole_(preorder_, dim),
        rows_(own_rows()),
        engine_(group, Plan(links, draws, partition_), links.forest, rows_, dim) {}

  double run(T* table, const Epoch& epoch) {
    whole_.load(table, epoch);
    const double loss = engine_.find_forces(table, epoch, &whole_.all());
    engine_.move(table, epoch);
    const std::int64_t dim = whole_.all().dim;
    moved_.clear();
    for (const std::int32_t row : rows_) moved_.put(table + row * dim, at(dim));
    Packets all = group_.gather(moved_);
    std::int64_t position = 0;
    for (const std::int32_t row : preorder_) {
      const std::uint32_t owner = partition_.owner(position++);
      if (owner != partition_.rank)
        std::copy_n(all[owner].take<T>(at(dim)), dim, table + row * dim);
    }
    return loss;
  }

 private:
  [[nodiscard]] std::vector<std::int32_t> own_rows() const {
    std::vector<std::int32_t> out(at(partition_.count(std::ssize(preorder_))));
    std::int64_t local = 0;
    for (std::int32_t& row : out) row = preorder_[at(partition_.position(local++))];
    return out;
  }

  distributed::Group& group_;
  const Partition partition_ = partition_of(group_);
  std::span<const std::int32_t> preorder_;
  Points<T> whole_;
  std::vector<std::int32_t> rows_;
  DistributedEngine<T> engine_;
  Packet moved_;
};

template <class T>
class TileTraining final : public EpochTraining {
 public:
  TileTraining(std::string_view op, const Hierarchy& hierarchy, const EmbeddingOptions& options,
               distributed::Group* group)
      : options_(with_goal(options)),
        links_(links_for(op, hierarchy, options_)),
        schedule_(options_, hierarchy.len()),
        emphasis_(emphasis_of(links_, options_.sampling_power)),
        group_(group) {}

  [[nodiscard]] DeviceId device() const override { return {}; }
  [[nodiscard]] std::int64_t epochs() const override { return schedule_.total(); }
  [[nodiscard]] std::int64_t pairs() const override { return std::ssize(links_.links.ids); }
  [[nodiscard]] EmbeddingTable start(std::string_view op) const override {
    return table_on({}, initial_points(op, links_, options_, schedule_), options_);
  }

  [[nodiscard]] double epoch(EmbeddingTable& table, std::int64_t number) const override {
    double sum = 0.0;
    if constexpr (std::is_same_v<T, float>) {
      sum = run(static_cast<float*>(table.narrow.buffer()->native()), number);
    } else {
      std::vector<double> points = table.wide.values();
      sum = run(points.data(), number);
      table = table_on({}, points, options_);
    }
    return sum / static_cast<double>(std::max<std::int64_t>(1, pairs()));
  }

 private:
  [[nodiscard]] double run(T* table, std::int64_t number) const {
    Epoch epoch = epoch_of(options_, schedule_, links_.nodes(), pairs(), number);
    if (number < schedule_.burn_in) epoch.objective.emphasis = emphasis_;
    // Euclidean space needs more steps at a lower rate.
    const std::int64_t steps = epoch.objective.euclidean ? 3 : 1;
    double sum = 0.0;
    for (std::int64_t i = 0; i < steps; ++i) {
      epoch.number = number * steps + i;
      sum += step(table, epoch);
    }
    return sum / static_cast<double>(steps);
  }

  [[nodiscard]] double step(T* table, const Epoch& epoch) const {
    const std::int64_t draws = draws_of(schedule_, options_.dim);
    if (group_ != nullptr) {
      if (!replica_) replica_.emplace(*group_, links_, options_.dim, draws);
      return replica_->run(table, epoch);
    }
    if (!engine_) engine_.emplace(links_, options_.dim, draws);
    return engine_->run(table, epoch);
  }

  EmbeddingOptions options_;  // with the goal's defaults filled in
  TrainingLinks links_;
  Schedule schedule_;
  std::vector<float> emphasis_;
  distributed::Group* group_;
  // One of these two is created after `start` has checked the memory.
  mutable std::optional<Engine<T>> engine_;
  mutable std::optional<Replica<T>> replica_;
};

}  // namespace

// Returns the number of negatives per tile. The tile's nodes share them, so with too few, most
// points would not be repelled in an epoch. Low dimensions need more, since distant branches become
// neighbours.
std::int64_t draws_of(const Schedule& schedule, std::int64_t dim) {
  constexpr std::int64_t kFewest = 100, kAll = std::int64_t{1} << 31;
  return std::clamp(schedule.negatives, kFewest, kAll) * (dim < 5 ? 3 : 1);
}

Epoch epoch_of(const EmbeddingOptions& options, const Schedule& schedule, std::int64_t nodes,
               std::int64_t pairs, std::int64_t number) {
  const std::int64_t local = std::min(schedule.local(number), schedule.negatives);
  return {.objective = {.negatives = static_cast<double>(schedule.negatives),
                        .local = static_cast<double>(local),
                        .scale = 1.0 / std::sqrt(-options.curvature),
                        .power = schedule.loss_power,
                        .parent = schedule.parent,
                        .euclidean = options.manifold == "euclidean"},
          .rate = schedule.rate(number),
          .reach = schedule.reach(number),
          .gap = schedule.mode == TrainingMode::tiles ? gap_of(options, nodes, pairs) : 0.0,
          .remaining = schedule.remaining(number),
          .subtree = schedule.limits.subtree,
          .damping = schedule.limits.damping,
          .seed = options.seed,
          .number = number};
}

std::unique_ptr<const EpochTraining> training(std::string_view op, const Hierarchy& hierarchy,
                                              const EmbeddingOptions& options,
                                              distributed::Group* group) {
  if (options.dtype == "float64") {
    return std::make_unique<const TileTraining<double>>(op, hierarchy, options, group);
  }
  return std::make_unique<const TileTraining<float>>(op, hierarchy, options, group);
}

}  // namespace spiraltorch::tiles
