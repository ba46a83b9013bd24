#include "train.hpp"

#include <spiraltorch/base/error.hpp>
#include <string>

#include "arrays.hpp"
#include "dataset.hpp"
#include "metrics.hpp"
#include "rank.hpp"

using st::EpochStats;
using st::EvalStats;
using st::ModuleTrainer;

namespace {

void construct(ModuleTrainer* self, std::optional<std::string> device, double curvature,
               double hyper_learning_rate, std::optional<double> fallback_learning_rate,
               std::shared_ptr<st::optim::Optimizer> optimizer,
               std::shared_ptr<st::optim::Scheduler> scheduler, std::optional<double> clip_norm,
               bool default_step) {
  st::TrainerOptions options{.device = device.value_or("auto"),
                             .curvature = curvature,
                             .hyper_learning_rate = hyper_learning_rate,
                             .fallback_learning_rate = fallback_learning_rate,
                             .optimizer = std::move(optimizer),
                             .scheduler = std::move(scheduler),
                             .clip_norm = clip_norm,
                             .default_step = default_step};
  new (self) ModuleTrainer(std::move(options));
}

// A trainer keeps its module, which may know the trainer: the garbage collector follows what nobody
// else holds. One that runs in another thread is in use.
template <class F>
void with_idle(PyObject* self, F&& f) noexcept {
  if (!nb::inst_ready(self)) return;
  try {
    auto& trainer = *nb::inst_ptr<ModuleTrainer>(self);
    const auto alone = trainer.hold("collect");
    f(trainer);
  } catch (const st::Error&) {
    return;
  }
}

int visit_module(PyObject* self, visitproc visit, void* arg) {
  Py_VISIT(Py_TYPE(self));
  int result = 0;
  with_idle(self, [&](ModuleTrainer& trainer) {
    const st::nn::ModulePtr& module = trainer.module();
    if (module.use_count() != 1) return;
    const nb::handle object = nb::find(module.get());
    if (object.is_valid()) result = visit(object.ptr(), arg);
  });
  return result;
}

int drop_module(PyObject* self) {
  with_idle(self, [](ModuleTrainer& trainer) { trainer.forget_module(); });
  return 0;
}

PyType_Slot trainer_slots[] = {{Py_tp_traverse, reinterpret_cast<void*>(visit_module)},
                               {Py_tp_clear, reinterpret_cast<void*>(drop_module)},
                               {0, nullptr}};

void bind_stats(nb::module_& m) {
  nb::class_<EpochStats>(m, "EpochStats", "What one pass over the training batches gave.")
      .def_ro("batches", &EpochStats::batches, "Number of batches.")
      .def_ro("samples", &EpochStats::samples, "Input rows.")
      .def_ro("total_loss", &EpochStats::total_loss, "Sum of the batches' losses.")
      .def_ro("average_loss", &EpochStats::average_loss, "Mean over batches.")
      .def_ro("mean_loss", &EpochStats::mean_loss, "Mean over samples.")
      .def_ro("grad_norm", &EpochStats::grad_norm, "Mean norm of the gradient before clipping.")
      .def_ro("band_energy", &EpochStats::band_energy, "Mean BandEnergy, None without schedule.")
      .def_ro("learning_rate", &EpochStats::learning_rate, "The most recent learning rate.")
      .def_ro("seconds", &EpochStats::seconds, "Time taken.")
      .def_ro("samples_per_second", &EpochStats::samples_per_second, "Speed.")
      .def_prop_ro(
          "metrics", [](const EpochStats& s) { return dict_of(s.metrics); },
          "Of the predictions that training made, by name.")
      .def("__repr__", &EpochStats::repr);
  nb::class_<EvalStats>(m, "EvalStats", "What one evaluation gave.")
      .def_ro("batches", &EvalStats::batches, "Number of batches.")
      .def_ro("samples", &EvalStats::samples, "Input rows.")
      .def_ro("average_loss", &EvalStats::average_loss, "Mean over batches.")
      .def_ro("mean_loss", &EvalStats::mean_loss, "Mean over samples.")
      .def_ro("seconds", &EvalStats::seconds, "Time taken.")
      .def_prop_ro(
          "metrics", [](const EvalStats& s) { return dict_of(s.metrics); }, "By name.")
      .def("__repr__", &EvalStats::repr);
}

std::optional<st::DataLoader> loader_of(nb::handle object) {
  if (object.is_none()) return {};
  return nb::cast<const PyDataLoader&>(object).loader;
}

void bind_facts(nb::class_<ModuleTrainer>& c) {
  c.def_prop_ro("device", &ModuleTrainer::device, "Where batches go if a module has no parameter.");
  c.def_prop_ro("curvature", &ModuleTrainer::curvature, "The session's curvature.");
  c.def_prop_ro("hyper_learning_rate", &ModuleTrainer::hyper_learning_rate,
                "The learning rate of tapes.");
  c.def_prop_ro("fallback_learning_rate", &ModuleTrainer::fallback_learning_rate,
                "The learning rate of plain steps of parameters without a tape.");
  c.def_prop_ro("optimizer", &ModuleTrainer::optimizer,
                nb::sig("def optimizer(self) -> Optimizer | None"), "The optimizer, or None.");
  c.def_prop_ro("scheduler", &ModuleTrainer::scheduler,
                nb::sig("def scheduler(self) -> Scheduler | None"), "The scheduler, or None.");
  c.def_prop_ro("clip_norm", &ModuleTrainer::clip_norm, "Bound of the gradient's norm, or None.");
  c.def_prop_ro("default_step", &ModuleTrainer::default_step,
                "Whether parameters take the default step, or else plain SGD steps.");
  c.def_prop_ro("batches_at_once", &ModuleTrainer::batches_at_once,
                "What set_batches_at_once has set; at first 1.");
  c.def(
      "set_batches_at_once", &ModuleTrainer::set_batches_at_once, "count"_a,
      "Lets a GPU train a dense network on up to `count` batches in one launch, 1 to 1024.\n\n"
      "The results are bit-identical. These batches are drawn ahead, and callbacks, progress and\n"
      "interruptions come after the last of them. Other trainings run batch by batch.");
  c.def_prop_ro("epoch", &ModuleTrainer::epoch, "Finished epochs.");
  c.def_prop_ro("step", &ModuleTrainer::step, "Finished batches.");
  c.def_prop_ro("last_stats", &ModuleTrainer::copy_last_stats,
                "Of the last epoch; after an exception of its finished batches.");
  c.def_prop_ro("last_history", &ModuleTrainer::last_history,
                "Of the running or last fit; after an exception, its finished epochs.");
  c.def("__repr__", &ModuleTrainer::repr);
}

constexpr const char* kApplyStepDoc =
    R"(Updates a module in a loop of your own, after one or more calls of `backward`.

It clips or bounds the gradients, applies them and clears them, as after a batch of
`train_epoch`. Call a scheduler's `step` yourself.

Several ranks apply the mean of their gradients, and then take rank 0's buffers, such as
running statistics. All must call it equally often, so divide the data by
`loader.shard(rank, world, even=True)`.

Parameters
----------
module : Module
    The module whose parameters have the gradients.

Returns
-------
float
    The norm of all gradients, before clipping.

Examples
--------
>>> session = SpiralSession(device="cpu")
>>> model, trainer = session.prepare_module(PoincareMLR(2, 3)), session.trainer()
>>> CrossEntropy()(model([[0.1, 0.2]]), [[2]]).backward()
>>> trainer.apply_step(model) > 0
True)";

void bind_trainer(nb::module_& m) {
  nb::class_<ModuleTrainer> c(m, "ModuleTrainer",
                              "Trains modules: epochs, fits, evaluation, checkpoints.",
                              nb::type_slots(trainer_slots));
  c.def("__init__", construct, "device"_a = nb::none(), "curvature"_a = -1.0,
        "hyper_learning_rate"_a = 0.05, "fallback_learning_rate"_a = nb::none(), nb::kw_only(),
        "optimizer"_a = nb::none(), "scheduler"_a = nb::none(), "clip_norm"_a = nb::none(),
        "default_step"_a = true);
  bind_facts(c);
  bind_trainer_fit(c);
  c.def("train_epoch", train_epoch, "module"_a, "loss"_a, "batches"_a, "schedule"_a = nb::none(),
        "One pass over a DataLoader's next epoch, or an iterable of (input, target) batches.");
  c.def(
      "apply_step",
      [](ModuleTrainer& self, const st::nn::ModulePtr& module) {
        // Ctrl-C cannot cut a native step short, but it could a `step` that is written in Python.
        const TrainerUse use(self, "apply_step");
        std::optional<Interruptible> deferred;
        const nb::object optimizer = nb::find(self.optimizer().get());
        if (optimizer.is_valid() && nb::inst_python_derived(optimizer)) {
          deferred.emplace(self, "apply_step");
        }
        const Unlock unlock;
        return self.apply_step(module);
      },
      "module"_a, kApplyStepDoc);
  c.def(
      "evaluate",
      [](ModuleTrainer& self, const st::nn::ModulePtr& module, GivenLoss loss, GivenBatches batches,
         GivenMetrics metrics) {
        const auto function = loss_of(loss);
        const st::EpochSource source = epoch_source_of(batches);
        const auto measures = metrics_from(metrics);
        const Interruptible interruptible(self, "evaluate");
        const Unlock unlock;
        return self.evaluate(module, *function, source, measures);
      },
      "module"_a, "loss"_a, "loader"_a, nb::kw_only(), "metrics"_a = nb::make_tuple(),
      "Losses and metrics in evaluation mode, without a graph.");
  c.def(
      "checkpoint",
      [](ModuleTrainer& self, GivenPath path, const st::nn::ModulePtr& module,
         Given<"DataLoader"> loader) {
        const std::string file = path_of(path);
        const auto where = loader_of(loader);
        const TrainerUse use(self, "checkpoint");
        const Unlock unlock;
        self.checkpoint(file, module, where);
      },
      "path"_a, "module"_a = nb::none(), "loader"_a = nb::none(),
      "Writes all that training depends on; what is omitted is what was used last.");
  c.def(
      "resume",
      [](ModuleTrainer& self, GivenPath path, const st::nn::ModulePtr& module,
         Given<"DataLoader"> loader) {
        const std::string file = path_of(path);
        const auto where = loader_of(loader);
        const TrainerUse use(self, "resume");
        const Unlock unlock;
        self.resume(file, module, where);
      },
      "path"_a, "module"_a = nb::none(), "loader"_a = nb::none(),
      "Takes a checkpoint back; the next train_epoch or fit finishes the interrupted epoch.\n\n"
      "It restores the random generators. Ranks that the checkpoint lacks get that of rank 0, so\n"
      "in a loop of your own, seed each rank again after resuming with more ranks.");
}

}  // namespace

void bind_train(nb::module_& m) {
  bind_roundtable(m);
  bind_stats(m);
  bind_train_fit(m);
  bind_trainer(m);
  bind_train_copies();
}
