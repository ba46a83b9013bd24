#include <algorithm>
#include <iterator>
#include <memory>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/progress_line.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/base/warning.hpp>
#include <string>

#include "arrays.hpp"
#include "metrics.hpp"
#include "progress_end.hpp"
#include "rank.hpp"
#include "train.hpp"

using st::FitState;
using st::History;
using st::ModuleTrainer;
using st::ProgressEvent;

namespace {

// What a callback sees; its `stop` is carried back.
struct PyFitState {
  nb::object trainer;
  st::nn::ModulePtr module;
  std::int64_t epoch;
  std::int64_t batch;
  st::EpochStats stats;
  bool stop;
  std::optional<st::EvalStats> validation;
};

constexpr const char* kFit = R"(Several epochs, with a validation after each. Returns a History.

- `loader`: a DataLoader, or an iterable of (input, target) batches; `validation` as well.
- `schedule`: a RoundtableSchedule that weights the loss' gradient.
- `progress`: True shows how far the training is; a function gets each ProgressEvent.
- `callbacks`: objects with on_epoch_end or other hooks, which get the FitState.
- `early_stopping`: an EarlyStopping; without one all epochs are done.
- `metrics`: names such as 'accuracy' (`metric_names` has all), or functions of (prediction, target).
- `new_encoding`: True stores the encoding of a loader of a table or of texts in the module. By default, a
  module that was trained on the same columns and target, or with the same kind of text encoder, gets
  the rows in its own encoding.)";

constexpr const char* kEarlyStopping =
    R"(Ends a fit after `patience` epochs without an improvement of more than `min_delta`.

`monitor` names one of the fit's metrics; by default the loss is monitored. `mode` is 'min' if
small values are better, and 'max' if large ones are. With 'auto', a built-in metric decides, and
so does the attribute `higher_is_better` of your own. Any other metric is called once on a perfect
prediction. If that gives 0, the value nearest to 0 is the best, and otherwise the largest.)";

// Such as on_epoch_begin, the name elsewhere.
bool is_like_a_hook(const std::string& name) {
  const auto has = [&](const char* part) { return name.find(part) != std::string::npos; };
  return name.starts_with("on_") && (has("epoch") || has("batch") || has("fit") || has("train"));
}

// A Python object with any of the hooks.
class PyCallback final : public st::Callback {
 public:
  PyCallback(nb::handle trainer, nb::handle object)
      : trainer_(nb::borrow(trainer)), object_(nb::borrow(object)) {
    const bool any =
        std::ranges::any_of(kHooks, [&](const char* hook) { return nb::hasattr(object, hook); });
    for (const nb::handle name : nb::module_::import_("builtins").attr("dir")(object)) {
      const std::string text = nb::str(name).c_str();
      if (is_like_a_hook(text) && std::ranges::count(kHooks, text) == 0) {
        st::warn_usage(st::text("[fit] callbacks: got a ", nb::type_name(object.type()).c_str(),
                                " with ", text,
                                ", which fit does not call, expected on_fit_start, "
                                "on_epoch_start, on_batch_end, on_epoch_end or on_fit_end"));
      }
    }
    if (any) return;
    raise_type_error("[fit] callbacks: got a ", nb::type_name(object.type()).c_str(),
                     ", expected an object with on_epoch_end or another hook");
  }
  void on_fit_start(FitState& state) override { call("on_fit_start", state); }
  void on_epoch_start(FitState& state) override { call("on_epoch_start", state); }
  void on_batch_end(FitState& state) override { call("on_batch_end", state); }
  void on_epoch_end(FitState& state) override { call("on_epoch_end", state); }
  void on_fit_end(FitState& state) override { call("on_fit_end", state); }

 private:
  static constexpr const char* kHooks[] = {"on_fit_start", "on_epoch_start", "on_batch_end",
                                           "on_epoch_end", "on_fit_end"};
  void call(const char* hook, FitState& state) const {
    const Lock lock;
    if (!nb::hasattr(object_, hook)) return;
    const nb::object seen = nb::cast(PyFitState{trainer_, state.module, state.epoch, state.batch,
                                                state.stats, state.stop, state.validation});
    object_.attr(hook)(seen);
    state.stop = nb::cast<const PyFitState&>(seen).stop;
  }

  nb::object trainer_;
  nb::object object_;
};

st::Progress standard_error() {
  const bool live =
      nb::cast<bool>(nb::module_::import_("spiraltorch._progress").attr("is_terminal")());
  return st::text_progress(
      [live](std::string_view line) {
        const Lock lock;
        nb::module_::import_("spiraltorch._progress")
            .attr("write")(nb::str(line.data(), line.size()), live);
      },
      live);
}

using GivenCallbacks = Given<"collections.abc.Iterable[spiraltorch.typing.Callback]">;

History fit(nb::handle self, const st::nn::ModulePtr& module, GivenLoss loss, GivenBatches loader,
            GivenInteger epochs, GivenBatches validation, const st::RoundtableSchedule* schedule,
            GivenFitProgress progress, GivenCallbacks callbacks,
            std::optional<st::EarlyStopping> early_stopping, GivenMetrics metrics,
            bool new_encoding) {
  auto& trainer = nb::cast<ModuleTrainer&>(self);
  const auto function = loss_of(loss);
  const st::EpochSource source = epoch_source_of(loader);
  if (nb::isinstance<nb::list>(epochs)) {
    raise_type_error("[fit] epochs: got a list, expected an integer", kMakeBatches);
  }
  const std::int64_t count = integer("fit", "epochs", epochs);
  std::optional<st::EpochSource> checks;
  if (!validation.is_none()) checks = epoch_source_of(validation);
  st::FitOptions options;
  options.progress = fit_progress_of(progress);
  options.early_stopping = early_stopping;
  options.metrics = metrics_from(metrics);
  options.new_encoding = new_encoding;
  if (schedule != nullptr) options.schedule = *schedule;
  for (const nb::handle callback : nb::iter(callbacks)) {
    options.callbacks.push_back(std::make_shared<PyCallback>(self, callback));
  }
  const Interruptible interruptible(trainer, "fit");
  const Unlock unlock;
  return trainer.fit(module, *function, source, count, checks, options);
}

using Entries = Result<"list[tuple[EpochStats, EvalStats | None]]">;
using EntryIterator = nb::typed<nb::iterator, Said<"tuple[EpochStats, EvalStats | None]">>;

Entries entries_of(const History& history) {
  nb::list out;
  for (const auto& entry : history.epochs) {
    out.append(nb::make_tuple(entry.train, entry.validation));
  }
  return out;
}

nb::object entry_of(const History& h, nb::handle key) {
  if (PyUnicode_Check(key.ptr()) != 0) {
    raise_type_error("[History] key: got a name, expected the number of an epoch. For a value in ",
                     "all epochs, write `history.to_columns()[\"loss\"]` or `history.to_pandas()`");
  }
  return owned(PyObject_GetItem(entries_of(h).ptr(), key.ptr()));
}

void bind_history(nb::module_& m) {
  nb::class_<History>(m, "History", "(EpochStats, EvalStats or None) of each epoch of a fit.")
      .def_prop_ro("epochs", entries_of, "The entries.")
      .def_ro(
          "best_epoch", &History::best_epoch,
          "Of the least mean loss, or of the best value that early stopping monitors; None without "
          "epochs.")
      .def_prop_ro(
          "stopped", [](const History& h) { return std::string(st::to_text(h.stopped)); },
          "'completed', 'early' or 'callback'.")
      .def("__len__", [](const History& h) { return h.epochs.size(); })
      .def("__getitem__", entry_of, "key"_a,
           nb::sig("def __getitem__(self, key: int) -> tuple[EpochStats, EvalStats | None]"))
      .def(
          "__getitem__", entry_of, "key"_a,
          nb::sig("def __getitem__(self, key: slice) -> list[tuple[EpochStats, EvalStats | None]]"))
      .def("__iter__", [](const History& h) -> EntryIterator { return nb::iter(entries_of(h)); })
      .def("__repr__", &History::repr);
}

void bind_events(nb::module_& m) {
  nb::class_<PyFitState>(m, "FitState", "What callbacks see of a running fit.")
      .def_ro("trainer", &PyFitState::trainer, nb::sig("def trainer(self) -> ModuleTrainer"),
              "The trainer.")
      .def_ro("module", &PyFitState::module, "The module.")
      .def_ro("epoch", &PyFitState::epoch, "Epoch of this fit, from 0.")
      .def_ro("batch", &PyFitState::batch, "Batches done in it.")
      .def_ro("stats", &PyFitState::stats, "EpochStats of the epoch so far.")
      .def_ro("validation", &PyFitState::validation, "EvalStats at an epoch's end, or None.")
      .def_prop_rw(
          "stop", [](const PyFitState& s) { return s.stop; },
          [](PyFitState& s, Given<"bool"> stop) { s.stop = static_cast<bool>(nb::bool_(stop)); },
          nb::for_setter("stop"_a.none()), "Set it to end the fit after this batch or epoch.");
  nb::class_<ProgressEvent>(m, "ProgressEvent", "Where a fit is.")
      .def_ro("epoch_ended", &ProgressEvent::epoch_ended, "Whether an epoch ended, else a batch.")
      .def_ro("epoch", &ProgressEvent::epoch, "From 0.")
      .def_ro("epochs", &ProgressEvent::epochs, "Epochs of the fit.")
      .def_ro("batch", &ProgressEvent::batch, "Batches done in this epoch.")
      .def_ro("batches", &ProgressEvent::batches, "Batches of an epoch, or None.")
      .def_ro("stats", &ProgressEvent::stats, "EpochStats of the epoch so far.")
      .def_ro("validation", &ProgressEvent::validation, "EvalStats at an epoch's end, or None.")
      .def_ro("seconds_left", &ProgressEvent::seconds_left, "Estimate for the fit, or None.");
}

}  // namespace

st::Progress fit_progress_of(nb::handle progress) {
  if (progress.is(nb::handle(Py_True))) {
    const nb::object bar = nb::module_::import_("spiraltorch._progress").attr("trainer_bar")();
    if (bar.is_none()) return standard_error();
    return [kept = keep_alive(bar), end = end_of(bar)](const ProgressEvent& event) {
      const Lock lock;
      (*kept)(event);
    };
  }
  if (progress.is(nb::handle(Py_False)) || progress.is_none()) return {};
  if (PyCallable_Check(progress.ptr()) == 0) {
    throw nb::type_error("[fit] progress: expected True, False or a callable");
  }
  // The caller's object outlives the fit.
  return [progress](const ProgressEvent& event) {
    const Lock lock;
    progress(event);
  };
}

void bind_trainer_fit(nb::class_<ModuleTrainer>& c) {
  c.def("fit", fit, "module"_a, "loss"_a, "loader"_a, "epochs"_a, "validation"_a = nb::none(),
        nb::kw_only(), "schedule"_a = nb::none(), "progress"_a = true,
        "callbacks"_a = nb::make_tuple(), "early_stopping"_a = nb::none(),
        "metrics"_a = nb::make_tuple(), "new_encoding"_a = false, kFit);
}

void bind_train_fit(nb::module_& m) {
  nb::class_<st::detail::ProgressLine>(m, "_ProgressLine", "Formats what `progress=True` writes.")
      .def(nb::init<bool>(), "live"_a)
      .def("show_bar", &st::detail::ProgressLine::show_bar, "done"_a, "total"_a, "line"_a, "ends"_a,
           "columns"_a = 0, "The text to write; empty if nothing is due.");
  nb::class_<st::EarlyStopping>(m, "EarlyStopping", kEarlyStopping)
      .def(
          "__init__",
          [](st::EarlyStopping* self, std::int64_t patience, double min_delta, bool restore_best,
             const std::optional<std::string>& monitor, const std::string& mode) {
            new (self) st::EarlyStopping{patience, min_delta, restore_best, monitor.value_or(""),
                                         monitor_mode_of(mode)};
          },
          "patience"_a = 5, "min_delta"_a = 0.0, "restore_best"_a = true, nb::kw_only(),
          "monitor"_a.none() = "", "mode"_a = "auto")
      .def_prop_ro(
          "mode", [](const st::EarlyStopping& e) { return std::string(st::to_text(e.mode)); },
          "'auto', 'min' or 'max'.")
      .def_ro("patience", &st::EarlyStopping::patience, "Epochs without improvement.")
      .def_ro("min_delta", &st::EarlyStopping::min_delta, "What counts as one.")
      .def_ro("restore_best", &st::EarlyStopping::restore_best,
              "Whether the best epoch's parameters are restored at the end.")
      .def_ro("monitor", &st::EarlyStopping::monitor, "One of the fit's metrics; '' is the loss.");
  bind_history(m);
  bind_events(m);
}
