#include <nanobind/stl/unique_ptr.h>

#include <memory>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/session/spiral_session.hpp>
#include <spiraltorch/sot/plan.hpp>
#include <tuple>
#include <variant>
#include <vector>

#include "arrays.hpp"
#include "barycenter.hpp"
#include "device.hpp"
#include "dimensions.hpp"
#include "rank.hpp"
#include "train.hpp"

using st::SpiralSession;
using st::Tensor;
using Builder = st::SpiralSessionBuilder;

namespace {

// Of this thread's `with` blocks, the innermost last.
std::vector<std::unique_ptr<st::DeviceScope>>& scopes() {
  thread_local std::vector<std::unique_ptr<st::DeviceScope>> stack;
  return stack;
}

constexpr const char* kSessionOptions =
    R"(An absent device becomes the CPU with a warning, or with strict=True an error.

- `device`: 'cpu', 'gpu', 'cuda', 'hip', 'wgpu', or the first usable of them by default.
- `curvature`: that of the ball, below 0.
- `hyper_learning_rate`: the learning rate of tapes.
- `fallback_learning_rate`: if given, parameters without a tape take plain steps at this rate.
- `entropy_weight`: how much barycenters are smoothed.
- `beta_j`: how much the coupling weighs.
- `topos`: a guard for tapes and traces.
- `coupling`: the coupling matrix of barycenters.
- `seed`: calls `manual_seed` once. All sessions share that generator, so the last seed applies.
- `default_step`: whether its trainers take the default step, or else plain SGD steps.)";

void construct(SpiralSession* self, std::optional<std::string> device, double curvature,
               double hyper_learning_rate, std::optional<double> fallback_learning_rate,
               double entropy_weight, double beta_j, std::optional<st::OpenTopos> topos,
               std::optional<Tensor> coupling, std::optional<std::uint64_t> seed, bool strict,
               bool default_step) {
  st::SessionOptions o;
  o.device = device.value_or("auto");
  o.curvature = curvature;
  o.hyper_learning_rate = hyper_learning_rate;
  o.fallback_learning_rate = fallback_learning_rate;
  o.entropy_weight = entropy_weight;
  o.beta_j = beta_j;
  o.topos = topos;
  o.coupling = std::move(coupling);
  o.seed = seed;
  o.strict = strict;
  o.default_step = default_step;
  new (self) SpiralSession(std::move(o));
}

st::SpiralDifferentialTrace trace(const SpiralSession& s, const Tensor& given,
                                  const std::optional<std::variant<AnyDict, st::SoT3DPlan>>& sot) {
  const Tensor seed = as_rows(given);
  if (!sot) return s.trace(seed);
  if (const auto* options = std::get_if<AnyDict>(&*sot)) {
    return s.trace(seed, trace_plan_options(*options));
  }
  st::SpiralDifferentialTrace out = s.trace(seed);
  const auto& plan = std::get<st::SoT3DPlan>(*sot);
  if (plan.total_steps() > 0) out.attach_sot_plan(std::make_shared<const st::SoT3DPlan>(plan));
  return out;
}

LazyBarycenter session_barycenter(const SpiralSession& s, GivenTensors densities,
                                  GivenNumbers weights, std::optional<double> entropy_weight,
                                  std::optional<double> beta_j, std::optional<Tensor> coupling,
                                  const std::string& mode, std::optional<Tensor> positions,
                                  bool reweight, bool progress) {
  s.check_open("barycenter");
  const auto kind = st::parse_barycenter_mode(mode);
  const double own = kind == st::BarycenterMode::geometric ? s.entropy_weight() : 0.0;
  return solve_barycenter(
      densities, weights,
      {entropy_weight.value_or(own), beta_j.value_or(s.beta_j()),
       coupling ? coupling : s.coupling(), kind, std::move(positions), reweight},
      progress);
}

// The members of `SessionOptions` in their order, and whether the fallback rate was given. Pickles
// up to 0.9.0 lack the last two.
template <class... Later>
using BuilderStateWith =
    std::tuple<std::string, double, double, double, double, double, std::optional<st::OpenTopos>,
               std::optional<Tensor>, std::optional<std::uint64_t>, bool, Later...>;
using BuilderState = BuilderStateWith<std::optional<bool>, bool>;

constexpr double kUsualFallbackRate = 0.01;

BuilderState builder_state(const Builder& builder) {
  const st::SessionOptions& o = builder.options();
  return {o.device,
          o.curvature,
          o.hyper_learning_rate,
          o.fallback_learning_rate.value_or(kUsualFallbackRate),
          o.entropy_weight,
          o.beta_j,
          o.topos,
          o.coupling,
          o.seed,
          o.strict,
          o.default_step,
          o.fallback_learning_rate.has_value()};
}

void set_builder_state(Builder& self, const BuilderState& state) {
  const auto& [device, curvature, rate, fallback_rate, entropy_weight, beta_j, topos, coupling,
               seed, strict, default_step, is_given] = state;
  const bool has_fallback = is_given || fallback_rate != kUsualFallbackRate;
  new (&self) Builder(st::SessionOptions{
      device, curvature, rate, has_fallback ? std::optional(fallback_rate) : std::nullopt,
      entropy_weight, beta_j, topos, coupling, seed, strict, default_step.value_or(true)});
}

void set_former_builder_state(Builder& self, const BuilderStateWith<>& state) {
  set_builder_state(self, std::tuple_cat(state, std::tuple(std::optional<bool>(), false)));
}

void bind_builder(nb::module_& m) {
  constexpr auto kSelf = nb::rv_policy::none;
  nb::class_<Builder>(m, "SpiralSessionBuilder",
                      "A session's options one by one; every setter returns the builder.")
      .def(
          "__init__",
          [](Builder* self, std::optional<std::string> device) {
            new (self) Builder();
            if (device) self->device(*device);
          },
          "device"_a = nb::none())
      .def("curvature", &Builder::curvature, "value"_a, kSelf, "Of the ball, below 0.")
      .def("hyper_learning_rate", &Builder::hyper_learning_rate, "value"_a, kSelf,
           "The learning rate of tapes.")
      .def("fallback_learning_rate", &Builder::fallback_learning_rate, "value"_a, kSelf,
           "Makes parameters without a tape take plain SGD steps at this rate.")
      .def("entropy_weight", &Builder::entropy_weight, "value"_a, kSelf,
           "How much barycenters are smoothed.")
      .def("beta_j", &Builder::beta_j, "value"_a, kSelf, "How much the coupling weighs.")
      .def("seed", &Builder::seed, "value"_a, kSelf,
           "Makes build call manual_seed. All sessions share that generator.")
      .def("strict", &Builder::strict, "value"_a, kSelf,
           "Whether an absent device is an error instead of the CPU.")
      .def("default_step", &Builder::default_step, "value"_a, kSelf,
           "Whether trainers take the default step, or else plain SGD steps.")
      .def("coupling", &Builder::coupling, "tensor"_a = nb::none(), kSelf,
           "The coupling matrix of barycenters, or None.")
      .def("topos", &Builder::topos, "curvature"_a, "tolerance"_a, "saturation"_a, "max_depth"_a,
           "max_volume"_a, kSelf, "The guard of tapes and traces, by its limits.")
      .def("topos_guard", &Builder::topos_guard, "topos"_a, kSelf, "The guard of tapes and traces.")
      .def("clear_topos", &Builder::clear_topos, kSelf, "No guard.")
      .def("__getstate__", builder_state)
      .def("__setstate__", set_builder_state)
      .def("__setstate__", set_former_builder_state)
      .def("build", &Builder::build, "Checks everything and makes the session.");
}

void bind_training(nb::class_<SpiralSession>& c) {
  c.def(
      "trainer",
      [](const SpiralSession& s, std::shared_ptr<st::optim::Optimizer> optimizer,
         std::shared_ptr<st::optim::Scheduler> scheduler, std::optional<double> clip_norm) {
        return s.trainer(std::move(optimizer), std::move(scheduler), clip_norm);
      },
      "optimizer"_a = nb::none(), "scheduler"_a = nb::none(), "clip_norm"_a = nb::none(),
      "A ModuleTrainer with the session's values.");
  c.def(
      "roundtable",
      [](const SpiralSession& s, std::int64_t rows, std::int64_t cols, std::int64_t top_k,
         std::int64_t mid_k, std::int64_t bottom_k, double here_tolerance, GivenBandWeights weights,
         const std::string& by) {
        return s.roundtable(rows, cols,
                            {top_k, mid_k, bottom_k, here_tolerance, band_weights_of(weights),
                             "auto", band_by_of(by)});
      },
      "rows"_a, "cols"_a, "top_k"_a = 8, "mid_k"_a = 8, "bottom_k"_a = 8, "here_tolerance"_a = 1e-5,
      "weights"_a = nb::make_tuple(1.0, 1.0, 1.0), "by"_a = "entry",
      "A RoundtableSchedule whose plans are for the session's device. `rows`, `cols` and `mid_k` "
      "only size its `plans`, and do not change the bands.");
  c.def(
      "prepare_module",
      [](const SpiralSession& s, nb::handle module) {
        if (!nb::isinstance<st::nn::Module>(module)) {
          throw nb::type_error("[prepare_module] module: expected a Module");
        }
        const auto native = nb::cast<st::nn::ModulePtr>(module);
        {
          const Unlock unlock;
          s.prepare_module(native);
        }
        return nb::borrow(module);
      },
      "module"_a,
      nb::sig("def prepare_module(self, module: spiraltorch.typing.AnyModule) -> "
              "spiraltorch.typing.AnyModule"),
      "Moves the parameters to the session's device and gives each a fresh tape; returns the "
      "module. Warns of each layer whose fixed curvature is not the session's.");
  c.def(
      "train_epoch",
      [](const SpiralSession& s, st::ModuleTrainer& trainer, const st::nn::ModulePtr& module,
         GivenLoss loss, GivenBatches batches, const st::RoundtableSchedule* schedule) {
        s.check_open("train_epoch");
        return train_epoch(trainer, module, loss, batches, schedule);
      },
      "trainer"_a, "module"_a, "loss"_a, "batches"_a, "schedule"_a = nb::none(),
      "The trainer's train_epoch.");
}

}  // namespace

void bind_session(nb::module_& m) {
  auto c = nb::class_<SpiralSession>(m, "SpiralSession",
                                     "Holds a device, a curvature and learning rates, and creates "
                                     "barycenters, tapes and traces with them.");
  c.def("__init__", construct, "device"_a = nb::none(), "curvature"_a = -1.0,
        "hyper_learning_rate"_a = 0.05, "fallback_learning_rate"_a = nb::none(),
        "entropy_weight"_a = 0.1, "beta_j"_a = 0.0, "topos"_a = nb::none(),
        "coupling"_a = nb::none(), "seed"_a = nb::none(), "strict"_a = false, nb::kw_only(),
        "default_step"_a = true, kSessionOptions);
  c.def_prop_ro(
      "device", [](const SpiralSession& s)->Result<"spiraltorch._device_name.DeviceName"> {
        const auto name = nb::module_::import_("spiraltorch._device_name").attr("DeviceName");
        return nb::borrow<nb::str>(name(s.device(), s.requested_device()));
      },
      "The device that computes, as text with attributes effective and requested.");
  c.def(
      "__enter__",
      [](const SpiralSession& s) -> const SpiralSession& {
        s.check_open("with");
        scopes().push_back(std::make_unique<st::DeviceScope>(s.device_id()));
        return s;
      },
      nb::rv_policy::reference, "Its device becomes the default of new tensors in this thread.");
  c.def(
      "__exit__",
      [](const SpiralSession&, nb::args) {
        if (!scopes().empty()) scopes().pop_back();
      },
      nb::sig(kExit), "The former default is back.");
  c.def("close", &SpiralSession::close,
        "Ends the session: what it made lives on, later use is a ValueError.");
  c.def(
      "device_caps",
      [](const SpiralSession& s) -> AnyDict {
        return caps_dict(unlocked([&] { return s.device_caps(); }));
      },
      "The properties of the device in use, as describe_device returns them.");
  c.def(
      "plan",
      [](const SpiralSession& s, GivenText kind, GivenInteger rows, GivenInteger cols,
         GivenInteger k) {
        s.check_open("plan");
        return make_plan(kind, rows, cols, k, s.device());
      },
      "kind"_a, "rows"_a, "cols"_a, "k"_a, "plan() for the device that computes.");
  c.def_prop_ro("requested_device", &SpiralSession::requested_device, "The requested device.");
  c.def_prop_ro("hyper_learning_rate", &SpiralSession::hyper_learning_rate,
                "The learning rate of tapes.");
  c.def_prop_ro("fallback_learning_rate", &SpiralSession::fallback_learning_rate,
                "The learning rate of plain steps of parameters without a tape.");
  c.def_prop_ro("default_step", &SpiralSession::default_step,
                "Whether its trainers take the default step, or else plain SGD steps.");
  c.def_prop_ro("entropy_weight", &SpiralSession::entropy_weight, "Entropy weight of barycenters.");
  c.def_prop_ro("beta_j", &SpiralSession::beta_j, "Coupling scale of barycenters.");
  c.def_prop_ro("coupling", &SpiralSession::coupling, "Coupling matrix, or None.");
  c.def("curvature", &SpiralSession::curvature, "The curvature.");
  c.def("topos", &SpiralSession::topos, "The configured guard, else one with default limits.");
  c.def("encoder", &SpiralSession::encoder, "temperature"_a = 0.5,
        "A text encoder of the session's curvature.");
  c.def(
      "builder", [](const SpiralSession& s) { return Builder(s.options()); },
      "A builder filled with this session's options.");
  c.def("barycenter", session_barycenter, "densities"_a, "weights"_a = nb::none(),
        "entropy_weight"_a = nb::none(), "beta_j"_a = nb::none(), "coupling"_a = nb::none(),
        "mode"_a = "geometric", "positions"_a = nb::none(), "reweight"_a = false, nb::kw_only(),
        "progress"_a = true,
        "Computes the weighted average of densities, as a ZSpaceBarycenter.\n\n"
        "`z_space_barycenter` describes the arguments and the result. `entropy_weight`, `beta_j` "
        "and `coupling` default to the session's; its entropy weight does not apply to transport.");
  c.def("hypergrad", &SpiralSession::hypergrad, "rows"_a, "cols"_a,
        "A tape of the session's curvature, learning rate and guard.");
  c.def(
      "align_hypergrad",
      [](const SpiralSession& s, st::Hypergrad& tape, GivenBarycenter barycenter) {
        s.align_hypergrad(
            tape,
            barycenter_of("align_hypergrad", barycenter).with({.stages = true, .energies = false}));
      },
      "hypergrad"_a, "barycenter"_a,
      "Makes the tape's apply move towards a barycenter: along its stages if the weights are on "
      "that path, and otherwise straight. It takes the result of `barycenter` or of "
      "`z_space_barycenter`.");
  c.def("trace", trace, "seed"_a, "sot"_a = nb::none(),
        "Starts a trace that explains a model's output for the input `seed`. `sot` spaces the "
        "path's steps by a spiral: a plan, or a dict of generate_plan's options, with 'steps' (by "
        "default the "
        "size of `seed`, at most 64) for total_steps.");
  bind_training(c);
  c.def("__repr__", &SpiralSession::repr);
  bind_builder(m);
}
