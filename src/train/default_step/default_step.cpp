#include "train/default_step/default_step.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <utility>
#include <vector>

#include "nn/parameter_history.hpp"
#include "runtime/launch_list.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "train/default_step/bounded_step.hpp"
#include "train/default_step/loss_unit.hpp"
#include "train/default_step/standard_layers.hpp"
#include "train/default_step/table_step.hpp"

namespace spiraltorch::train {
namespace {

// With fewer rows in a batch, a further fit's least step shrinks in proportion, or its noise would
// move trained weights from their optimum. A loop of the user's own may have few rows.
constexpr double kRowsOfFullFloor = 32;
constexpr double kRowsOfOwnLoop = 8;

}  // namespace

struct DefaultStep::Parts {
  const nn::Module& module;
  std::vector<nn::Parameter> stepped;
  StandardLayers layers;
  std::vector<nn::Parameter> tables;

  // The state of the current step:
  std::optional<Scene> scene{};  // unset in a loop of the user's own
  std::optional<LossUnit> unit{};
  std::map<std::uintptr_t, TableStep> table_steps{};
  bool has_read_gradients = false;

  [[nodiscard]] std::int64_t count_loaded() const {
    return std::ranges::count_if(stepped,
                                 [](auto& p) { return is_loaded(nn::ensure_step_tape(p)); });
  }

  void begin() {
    layers.begin(count_loaded() > 0);
    unit.emplace(stepped.front());
  }

  void forget_pass(bool is_first) {
    layers.forget_pass(is_first);
    unit->forget_pass();
  }

  // Every rank gets what all have seen in their last pass.
  void pool(distributed::Group& group) {
    Packets all = group.gather_results([&](Packet& own) {
      layers.put(own);
      unit->put(own);
    });
    layers.pool(all);
    unit->pool(all);
  }

  void read_gradients() {
    if (stepped.empty() || std::exchange(has_read_gradients, true)) return;
    if (!scene) begin();
    layers.read_gradients();
    unit->choose(layers.exit());
    for (const nn::Parameter& table : tables) {
      if (TableStep::applies(table)) table_steps.emplace(table.identity(), table);
    }
  }

  [[nodiscard]] Pace pace(const StepResult& result) const {
    const double rows = scene ? static_cast<double>(result.rows) : kRowsOfOwnLoop;
    Pace out{.unit = unit->value(),
             .share = layers.share(),
             .floor = std::min(1.0, rows / kRowsOfFullFloor),
             .weight = result.weight_factor,
             .loaded = count_loaded()};
    if (scene) out.loss = std::abs(result.loss) / out.unit;
    if (unit->has_targets()) out.least_loss = 0;
    return out;
  }
};

DefaultStep::DefaultStep(const nn::Module& module, std::span<const nn::Parameter> stepped)
    : parts_(new Parts{module,
                       {stepped.begin(), stepped.end()},
                       StandardLayers(module, stepped),
                       tables_among(module, stepped)}) {}

DefaultStep::~DefaultStep() = default;

void DefaultStep::observe(const Batch& batch, const nn::Loss& loss, const Passes& passes) {
  Parts& own = *parts_;
  if (own.stepped.empty()) return passes.run(false);
  own.scene.emplace(batch, loss, passes.group);
  own.begin();

  // The first batch of weights that the user set may take more passes, with and without rescaling.
  bool is_repeated = false;
  do {
    own.forget_pass(true);
    passes.run(std::exchange(is_repeated, true));

    // Ranks repeat the pass until the young layers have computed with the statistics of all.
    if (passes.group != nullptr && passes.group->ranks() > 1) {
      own.pool(*passes.group);
      for (auto left = own.layers.passes_to_agree(); left > 0; --left) {
        own.forget_pass(false);
        passes.run(true);
        own.pool(*passes.group);
      }
    } else if (own.layers.has_stale_prediction()) {
      own.layers.settle();
      own.forget_pass(false);
      passes.run(true);
    }
    own.layers.settle();
  } while (own.layers.judge_written_weights(passes.loss));

  own.unit->add(*own.scene, own.layers.exit());
}

Tensor DefaultStep::forward(const std::function<Tensor()>& call) {
  Parts& own = *parts_;
  return own.stepped.empty() ? call() : own.layers.watch(*own.scene, *own.unit, call);
}

void DefaultStep::request(detail::Readout& readout) {
  Parts& own = *parts_;
  if (own.stepped.empty()) return;
  own.read_gradients();
  own.layers.request(readout);
  own.unit->request(readout);
  for (auto& [identity, step] : own.table_steps) step.request(readout);
}

void DefaultStep::receive(const detail::Readout& readout) {
  Parts& own = *parts_;
  if (own.stepped.empty()) return;
  own.layers.receive(readout);
  own.unit->receive(readout);
  for (auto& [identity, step] : own.table_steps) step.receive(readout);
}

void DefaultStep::forget_gradients() {
  if (!std::exchange(parts_->has_read_gradients, false)) return;
  parts_->layers.forget_gradients();
  parts_->table_steps.clear();
}

void DefaultStep::take(std::span<const MeasuredParameter> stepped,
                       const std::function<void()>& step_others, StepResult& result) {
  const NoGrad guard;
  Parts& own = *parts_;
  own.read_gradients();
  const Pace pace = own.pace(result);
  result.unit = pace.unit;
  own.layers.describe(result);

  // Plan each parameter's step: as a table, as a part of a layer, or else by itself.
  std::vector<PlannedTape> steps;
  steps.reserve(stepped.size());
  for (const auto& [parameter, sums] : stepped) {
    if (own.layers.steps(parameter)) continue;
    const auto table = own.table_steps.find(parameter.identity());
    steps.push_back(table != own.table_steps.end() ? table->second.plan(sums, pace)
                                                   : plan_bounded_step(parameter, sums, pace));
  }
  own.layers.plan(pace);
  step_others();

  // Write the values, and then what the next step needs to know.
  const NoInterrupt whole;
  {
    LaunchList list;
    for (auto& [tape, step, relative_gradient] : steps) step.take(*tape, relative_gradient);
    list.finish();
  }
  own.layers.take(result.norm > 0);
  for (auto& [identity, step] : own.table_steps) step.store();
  own.unit->store();
  own.scene.reset();
}

void DefaultStep::end_epoch() { parts_->layers.end_epoch(parts_->module); }

}  // namespace spiraltorch::train
