// `ModuleTrainer::evaluate`: the loss and the metrics over a loader.
#include <cmath>
#include <set>
#include <utility>

#include "base/long_call.hpp"
#include "nn/loss_reduction.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "train/ranks/shares.hpp"
#include "train/trainer_state.hpp"

namespace spiraltorch {

void train::require_batches(std::string_view op, const Sums& sums) {
  require(sums.batches > 0, Errc::empty_input, op,
          "there are no batches. An iterator or generator yields its batches only once, and "
          "drop_last leaves out a short last batch");
  require(sums.mass > 0, Errc::invalid_value, op, "weights must not all be 0");
}

void train::check_metrics(std::string_view op,
                          const std::vector<std::shared_ptr<const Metric>>& metrics) {
  std::set<std::string> names;
  for (const auto& metric : metrics) {
    require(metric != nullptr, Errc::invalid_value, op, "metrics must be a Metric, not null");
    const std::string name = metric->name();
    if (names.insert(name).second) continue;
    fail(Errc::invalid_value, op, text("metrics: got '", name, "' twice, expected each name once"));
  }
}

EvalStats ModuleTrainer::State::evaluate(const nn::ModulePtr& evaluated, const nn::Loss& loss,
                                         const EpochSource& batches,
                                         const std::vector<std::shared_ptr<const Metric>>& metrics,
                                         const train::EvalHooks& hooks) {
  const InterruptScope interruptible(interrupt_check);
  const train::Stopwatch watch;
  train::Gathered gathered(metrics, loss, train::scores_under(hooks.op, *evaluated, loss),
                           hooks.direction);
  train::Sums sums;
  std::string bad;  // describes the first non-finite value
  const auto measure = [&](Tensor output, Batch batch) {
    output = train::unsqueezed(std::move(output), batch);
    train::select_tokens(loss, output, batch);
    const Tensor value = batch.weight ? loss.weighted(output, batch.target, *batch.weight).value
                                      : loss.forward(output, batch.target);
    return train::Outcome{output, batch, value.item()};
  };
  const auto add = [&](const train::Outcome& outcome) {
    const auto& [output, batch, value] = outcome;
    train::StepResult result;
    result.loss = value;
    result.rows = train::samples_in(batch);
    result.mass = train::divisor_of(loss, batch);
    if (!std::isfinite(result.loss) && bad.empty()) {
      std::string row = train::bad_row(batch);
      if (row.empty()) row = train::bad_row({output, batch.target}, "output");
      bad = text(hooks.strict ? "validation " : "", "batch ", sums.batches, ", loss: got ",
                 result.loss,
                 ", expected a finite number; not finite: ", row.empty() ? "the loss alone" : row);
      if (hooks.strict) fail(Errc::non_finite, hooks.op, bad);
    }
    sums.add(result);
    gathered.add(output, batch);
    if (hooks.classes != nullptr) hooks.classes->add(batch.target);
    if (interrupt_check) interrupt_check();
  };
  if (hooks.group != nullptr) {
    const train::Share share(*hooks.group, batches, ranks.options.shard, "validation");
    const LongCall passing("evaluate", share.steps_of(train::known_batches(batches)));
    share.evaluate(home_of(*evaluated), *evaluated, measure, gathered.may_read_inputs(), add);
  } else {
    const LongCall passing("evaluate", train::known_batches(batches));
    train::each_output_on(
        home_of(*evaluated), *evaluated, batches,
        [&](const Tensor& output, const Batch& batch) { add(measure(output, batch)); });
  }
  train::require_batches(hooks.op, sums);
  if (!bad.empty()) warn_model(text("[", hooks.op, "] ", bad));
  const EpochStats all = sums.stats();
  return {all.batches,   all.samples,     all.average_loss,
          all.mean_loss, watch.seconds(), gathered.values()};
}

EvalStats ModuleTrainer::evaluate(const nn::ModulePtr& module, const nn::AnyLoss& loss,
                                  const EpochSource& batches, const Metrics& metrics) {
  const auto alone = hold("evaluate");
  require(module != nullptr, Errc::invalid_value, "evaluate", "module is required");
  train::check_metrics("evaluate", metrics);
  nn::require_mean("evaluate", *loss);
  const EpochSource source = train::to_evaluate("evaluate", *module, batches);
  return state_->evaluate(module, *loss, source, metrics, {});
}

}  // namespace spiraltorch
