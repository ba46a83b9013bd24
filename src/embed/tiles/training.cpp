#include "embed/tiles/training.hpp"

#include <algorithm>
#include <cmath>
#include <optional>
#include <type_traits>

#include "embed/goal.hpp"
#include "embed/tiles/engine.hpp"

namespace spiraltorch {
namespace {

// A tile's nodes share their draws: with few, most points would not be pushed in an epoch. In few
// dimensions far branches lie side by side, which the layers of the tree do not tell.
std::int64_t draws_of(std::int64_t negatives, std::int64_t dim) {
  constexpr std::int64_t kFewest = 100, kAll = std::int64_t{1} << 31;
  return std::clamp(negatives, kFewest, kAll) * (dim < 5 ? 3 : 1);
}

// Where there is room enough, points stay inside the rim of a default PoincareBall, whose functions
// then give the embedding's own distances.
double gap_of(const EmbeddingOptions& o, std::int64_t nodes, std::int64_t pairs) {
  constexpr std::int64_t kCrowded = 20'000, kDeep = 16;
  const bool has_room = o.dim >= 3 && nodes < kCrowded && pairs <= kDeep * nodes;
  return has_room && o.dtype == "float32" ? 2.1e-5 : 0.0;
}

template <class T>
class TileTraining final : public EpochTraining {
 public:
  TileTraining(std::string_view op, const Hierarchy& hierarchy, const EmbeddingOptions& options)
      : options_(with_goal(options)),
        links_(links_for(op, hierarchy, options_)),
        schedule_(options_, hierarchy.len()) {}

  [[nodiscard]] DeviceId device() const override { return {}; }
  [[nodiscard]] std::int64_t epochs() const override { return schedule_.total(); }
  [[nodiscard]] std::int64_t pairs() const override { return std::ssize(links_.links.ids); }
  [[nodiscard]] EmbeddingTable start(std::string_view op) const override {
    return table_on({}, initial_points(op, links_, options_, schedule_), options_);
  }

  [[nodiscard]] double epoch(EmbeddingTable& table, std::int64_t number) const override {
    if (!engine_)
      engine_.emplace(links_, options_.dim, draws_of(schedule_.negatives, options_.dim));
    double sum = 0.0;
    if constexpr (std::is_same_v<T, float>) {
      sum = engine_->run(static_cast<float*>(table.narrow.buffer()->native()), epoch_of(number));
    } else {
      std::vector<double> points = table.wide.values();
      sum = engine_->run(points.data(), epoch_of(number));
      table = table_on({}, points, options_);
    }
    return sum / static_cast<double>(std::max<std::int64_t>(1, pairs()));
  }

 private:
  [[nodiscard]] tiles::Epoch epoch_of(std::int64_t number) const {
    const std::int64_t local = std::min(schedule_.local(number), schedule_.negatives);
    return {.objective = {.negatives = static_cast<double>(schedule_.negatives),
                          .local = static_cast<double>(local),
                          .scale = 1.0 / std::sqrt(-options_.curvature),
                          .power = schedule_.loss_power,
                          .parent = schedule_.parent},
            .rate = schedule_.rate(number),
            .reach = schedule_.reach(number),
            .gap = gap_of(options_, links_.nodes(), pairs()),
            .seed = options_.seed,
            .number = number};
  }

  EmbeddingOptions options_;  // with what the goal chooses
  TrainingLinks links_;
  Schedule schedule_;
  mutable std::optional<tiles::Engine<T>> engine_;  // made after `start` has checked the memory
};

}  // namespace

std::unique_ptr<const EpochTraining> tile_training(std::string_view op, const Hierarchy& hierarchy,
                                                   const EmbeddingOptions& options) {
  if (options.dtype == "float64") {
    return std::make_unique<const TileTraining<double>>(op, hierarchy, options);
  }
  return std::make_unique<const TileTraining<float>>(op, hierarchy, options);
}

}  // namespace spiraltorch
