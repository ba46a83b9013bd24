#include <optional>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/nn/module.hpp>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "embed.hpp"
#include "train.hpp"

using st::BandEnergy;
using st::EarlyStopping;
using st::EpochStats;
using st::EvalStats;
using st::History;
using st::StopReason;

// Copying and pickling of training histories and statistics, by their values.
namespace {

using Entry = std::pair<EpochStats, std::optional<EvalStats>>;
using HistoryState = std::tuple<std::vector<Entry>, std::optional<std::int64_t>, std::string>;

HistoryState history_state(const History& history) {
  std::vector<Entry> epochs;
  for (const auto& entry : history.epochs) epochs.emplace_back(entry.train, entry.validation);
  return {std::move(epochs), history.best_epoch, std::string(st::to_text(history.stopped))};
}

StopReason reason_of(const std::string& text) {
  return parse_option<StopReason>("History", "stopped", text,
                                  {{"completed", StopReason::completed},
                                   {"early", StopReason::early},
                                   {"callback", StopReason::callback}});
}

void set_history_state(History& self, const HistoryState& state) {
  const auto& [epochs, best, stopped] = state;
  History out{.best_epoch = best, .stopped = reason_of(stopped)};
  for (const auto& [train, validation] : epochs) out.epochs.push_back({train, validation});
  new (&self) History(std::move(out));
}

// Pickles up to 0.9.0 lack the mode.
void bind_early_stopping_state() {
  using FormerState = std::tuple<std::int64_t, double, bool, std::string>;
  using State = std::tuple<std::int64_t, double, bool, std::string, std::string>;
  const auto set = [](EarlyStopping& self, const State& state) {
    const auto& [patience, min_delta, restore_best, monitor, mode] = state;
    new (&self) EarlyStopping{patience, min_delta, restore_best, monitor, monitor_mode_of(mode)};
  };
  class_of<EarlyStopping>()
      .def("__getstate__",
           [](const EarlyStopping& e) {
             return State(e.patience, e.min_delta, e.restore_best, e.monitor, st::to_text(e.mode));
           })
      .def("__setstate__", set)
      .def("__setstate__", [set](EarlyStopping& self, const FormerState& state) {
        set(self, std::tuple_cat(state, std::tuple("auto")));
      });
}

}  // namespace

st::MonitorMode monitor_mode_of(const std::string& text) {
  using st::MonitorMode;
  return parse_option<MonitorMode>(
      "EarlyStopping", "mode", text,
      {{"auto", MonitorMode::automatic}, {"min", MonitorMode::min}, {"max", MonitorMode::max}});
}

void bind_train_copies() {
  bind_state(class_of<BandEnergy>(), &BandEnergy::above, &BandEnergy::here, &BandEnergy::beneath);
  bind_state(class_of<EpochStats>(), &EpochStats::batches, &EpochStats::samples,
             &EpochStats::total_loss, &EpochStats::average_loss, &EpochStats::mean_loss,
             &EpochStats::grad_norm, &EpochStats::band_energy, &EpochStats::learning_rate,
             &EpochStats::seconds, &EpochStats::samples_per_second, &EpochStats::metrics);
  bind_state(class_of<EvalStats>(), &EvalStats::batches, &EvalStats::samples,
             &EvalStats::average_loss, &EvalStats::mean_loss, &EvalStats::seconds,
             &EvalStats::metrics);
  bind_early_stopping_state();
  class_of<History>().def("__getstate__", history_state).def("__setstate__", set_history_state);
  class_of<st::nn::Module>().def(
      "_move_buffers",
      [](st::nn::Module& module, const st::Tensor& beside) {
        module.move_buffers(beside.device());
      },
      nb::arg("beside"), "Moves the buffers to a tensor's device.");
}
