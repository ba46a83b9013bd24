#include <functional>
#include <numeric>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/nn/module.hpp>
#include <spiraltorch/sot/plan.hpp>
#include <spiraltorch/tensor/samples.hpp>
#include <spiraltorch/zspace/differential_trace.hpp>

#include "arrays.hpp"
#include "barycenter.hpp"
#include "spiraltorch/base/text.hpp"

using st::DifferentialResonance;
using st::Tensor;
using Trace = st::SpiralDifferentialTrace;

namespace {

std::vector<double> trace_weights(nb::handle weights, std::size_t count) {
  return optional_numbers("barycenter", weights).value_or(std::vector<double>(count, 1.0));
}

// The functions and modules of each trace. The trace only borrows them, so that the garbage
// collector sees each reference once. It changes only under the interpreter's lock.
std::unordered_map<const void*, std::vector<nb::object>>& models() {
  static auto* const all = new std::unordered_map<const void*, std::vector<nb::object>>();
  return *all;
}

void hold(Trace& trace, nb::handle model) {
  const auto [entry, is_new] = models().try_emplace(&trace);
  entry->second.push_back(nb::borrow(model));
  if (is_new) {
    // The node is taken out first, since releasing a model may run any code.
    nb::keep_alive_cb(nb::find(trace), &trace,
                      [](void* dying) noexcept { (void)models().extract(dying); });
  }
}

std::span<const nb::object> models_of(nb::handle trace) {
  const auto found = models().find(nb::inst_ptr<Trace>(trace));
  return found == models().end() ? std::span<const nb::object>() : found->second;
}

int visit_models(PyObject* self, visitproc visit, void* arg) {
  Py_VISIT(Py_TYPE(self));
  for (const nb::object& model : models_of(self)) Py_VISIT(model.ptr());
  return 0;
}

// Functions and modules can release what they refer to, so a trace needs no `tp_clear`.
const std::array<PyType_Slot, 2> kTraceSlots{
    {{Py_tp_traverse, reinterpret_cast<void*>(visit_models)}, {0, nullptr}}};

Result<"SpiralDifferentialTrace"> copy_of(const Trace& trace) {
  nb::object copy = nb::cast(Trace(trace));
  for (const nb::object& model : models_of(nb::find(trace))) hold(nb::cast<Trace&>(copy), model);
  return copy;
}

// Any Python function of a tensor.
Tensor call(nb::handle function, const Tensor& x) {
  const Lock lock;
  const nb::object out = function(x);
  const Tensor* tensor = tensor_in(out);
  if (tensor == nullptr) throw nb::type_error("[via] the module must return a Tensor");
  return *tensor;
}

Trace& via_module(Trace& trace, Given<"Module | collections.abc.Callable[[Tensor], Tensor]"> module,
                  std::optional<std::int64_t> output) {
  if (nb::isinstance<st::nn::Module>(module)) {
    hold(trace, module);
    return trace.via(st::nn::ModulePtr(st::nn::ModulePtr(), &nb::cast<st::nn::Module&>(module)),
                     output);
  }
  if (PyCallable_Check(module.ptr()) == 0 && is_array_like(module)) {
    const auto kernel = try_tensor_like(module);
    if (!output) return trace.via(*kernel);
    raise_type_error("[via] source: got ", *output,
                     ", expected a Tensor; a column is output=", *output);
  }
  if (PyCallable_Check(module.ptr()) == 0) {
    throw nb::type_error("[via] module: expected a Tensor, a Module or a function of a Tensor");
  }
  hold(trace, module);
  return trace.via([function = nb::handle(module)](const Tensor& x) { return call(function, x); },
                   output);
}

Trace& with_barycenter(Trace& trace, GivenBarycenter given) {
  LazyBarycenter& barycenter = barycenter_of("with_barycenter", given);
  const auto owner = keep_alive(nb::find(barycenter));
  return trace.with_deferred_barycenter(barycenter.known.density, [owner] {
    const Lock lock;
    return nb::cast<LazyBarycenter&>(*owner).with({.stages = true, .energies = true});
  });
}

constexpr const char* kObjectiveGradientDoc =
    R"(Returns the gradient, by the seed, of a weighted sum at the end of the flow.

Pass it to a tape's `accumulate_wave`, and `apply` lowers the sum. By default each part that the
trace has counts once. Distances are hyperbolic if there are deformations, and else Euclidean.
One distance covers all rows, while outputs are summed by row, so a row among many is pulled less.

Parameters
----------
output : float, default=None
    The weight of the sum of the explained outputs. A negative weight raises them.
barycenter : float, default=None
    The weight of the distance from the barycenter's density, which needs the seed's shape.
tower : float, default=None
    The weight of the distance from each level of `with_infinity`.)";

Tensor objective_gradient(const Trace& trace, std::optional<double> output,
                          std::optional<double> barycenter, std::optional<double> tower) {
  return trace.objective_gradient({output, barycenter, tower});
}

void view(const DifferentialResonance& r, GivenPath path,
          std::optional<std::vector<std::int64_t>> shape,
          std::optional<std::vector<std::string>> names, std::optional<std::string> title,
          std::int64_t row) {
  st::ResonanceViewOptions options{
      {}, std::move(names).value_or(std::vector<std::string>{}), std::move(title), row};
  if (shape) {
    const std::int64_t channels = shape->size() == 3 ? shape->back() : 1;
    const Tensor shares = st::detail::sample_rows(r.contributions());
    const double size =
        std::accumulate(shape->begin(), shape->end(), 1.0, std::multiplies<double>());
    if (shape->size() < 2 || shape->size() > 3 || (channels != 1 && channels != 3) ||
        size != static_cast<double>(shares.cols())) {
      st::fail(st::Errc::shape_mismatch, "view",
               st::text("shape: got ", st::to_text(st::Sizes(*shape)),
                        ", expected (height, width), or (height, width, 3) for colours, of ",
                        shares.cols(), " elements"));
    }
    options.shape = st::Shape{shape->front(), (*shape)[1]};
  }
  const std::string file = path_of(path);
  const Unlock unlock;
  r.view(file, options);
}

void bind_resonance(nb::module_& m) {
  nb::class_<DifferentialResonance> c(
      m, "DifferentialResonance",
      "The results of a trace. contributions() attributes the model's output to its inputs. "
      "Methods named flow and path describe the path, functor the model, and infinity and tower "
      "the reference tensors of with_infinity.");
  c.def("homotopy_flow", &DifferentialResonance::homotopy_flow,
        "(r, c), path: the seed moved along the deformations' geodesics.");
  c.def("commutator", &DifferentialResonance::commutator,
        "(r, c), path: how far the first two deformations are from commuting.");
  c.def("functor_value", &DifferentialResonance::functor_value,
        "(r, q), model: its output for the source, by default the seed.");
  c.def("functor_linearisation", &DifferentialResonance::functor_linearisation,
        "(r, q), model: derivative along the last direction; with modules (r, 1), of the explained "
        "outputs.");
  c.def("recursive_objective", &DifferentialResonance::recursive_objective,
        "(1, 5), barycenter energies: objectives of its stages.");
  c.def("infinity_projection", &DifferentialResonance::infinity_projection,
        "(r, c): the mean of the reference tensors of with_infinity.");
  c.def("infinity_energy", &DifferentialResonance::infinity_energy,
        "(1, L): |curvature| times the squared norm of each reference tensor.");
  c.def(
      "path_points", &DifferentialResonance::path_points,
      "(n*r, c): the path's n points, one below the other; between two of them it runs straight.");
  c.def("path_positions", &DifferentialResonance::path_positions,
        "(n, 1): the positions of the points along the path, from 0 to 1.");
  c.def("path_answers", &DifferentialResonance::path_answers,
        "(n, r): the explained output at each point, a column for each row of the model's output.");
  c.def("path_barycenter_distances", &DifferentialResonance::path_barycenter_distances,
        "(n, 1): distance of each point from the barycenter's density, if that has the seed's "
        "shape.");
  c.def("path_tower_distances", &DifferentialResonance::path_tower_distances,
        "(n, L): distance of each point from each reference tensor of with_infinity.");
  c.def("contributions", &DifferentialResonance::contributions,
        "Each input's contribution to the change in the output, in the seed's shape.");
  c.def("unexplained", &DifferentialResonance::unexplained,
        "The largest difference between a sum of contributions and the change that it explains.");
  c.def("mixes_rows", &DifferentialResonance::mixes_rows,
        "Whether a row of the output depends on other rows of the input, as with attention, or is "
        "random. contributions() and unexplained() then explain the sum of all rows' outputs.");
  c.def("outputs", &DifferentialResonance::outputs,
        "The explained column of the model's output, for each of its rows.");
  c.def("view", view, "path"_a, "shape"_a = nb::none(), "names"_a = nb::none(),
        "title"_a = nb::none(), "row"_a = 0,
        "Draws the contributions and the output along the path as an SVG file: a heat map if the "
        "seed has images, or rows that are images of this `shape`, and else bars with the columns' "
        "`names`. Token ids are also drawn as a coloured text, whose words are the `names`.");
  c.def(
      "as_dict",
      [](const DifferentialResonance& r) -> nb::typed<nb::dict, nb::str, Tensor> {
        nb::dict d;
        for (const auto& [name, value] : r.as_dict()) d[name.c_str()] = value;
        return d;
      },
      "All that there are, by name.");
  c.def("__repr__", &DifferentialResonance::repr);
}

}  // namespace

void bind_trace(nb::module_& m) {
  bind_resonance(m);
  constexpr auto kSelf = nb::rv_policy::none;
  nb::class_<Trace>(
      m, "SpiralDifferentialTrace",
      "Evaluates a model along a path, to attribute its output at the seed to the "
      "inputs (integrated gradients). Setters return the trace, so branch it with copy.copy.",
      nb::type_slots(kTraceSlots.data()))
      .def("__copy__", copy_of)
      .def("deform", &Trace::deform, "generator"_a, "direction"_a, kSelf, Unlocked(),
           "Extends the path by a geodesic of the ball, whose initial velocity is the elementwise "
           "product generator * direction. The input and the baseline must lie inside the ball.")
      .def(
          "via",
          [](Trace& t, const Tensor& kernel, std::optional<Tensor> source,
             std::optional<std::int64_t> output) -> Trace& {
            return t.via(kernel, source, output);
          },
          "kernel"_a, "source"_a = nb::none(), "output"_a = nb::none(), kSelf, Unlocked(),
          "Appends a linear map; source replaces the seed as its operand.")
      .def("via", via_module, "module"_a, "output"_a = nb::none(), kSelf,
           "Appends a module or a function of a tensor. output is the column of the output to "
           "explain, by default the largest for the seed. Dropout is off during a trace.")
      .def("compared_with", &Trace::compared_with, "reference"_a, kSelf, Unlocked(),
           "Where the path starts: a typical input, of the seed's shape or one row for all.")
      .def("across", &Trace::across, "topos"_a, kSelf, "The guard of this trace.")
      .def("with_barycenter", with_barycenter, "barycenter"_a, kSelf,
           "Sets a barycenter as a reference: the result has its objectives and the path's "
           "distances from it.")
      .def(
          "with_barycenter_from",
          [](Trace& t, GivenNumbers weights, GivenTensors densities) -> Trace& {
            const auto list = tensors_of(densities);
            const auto given = trace_weights(weights, list.size());
            const Unlock unlock;
            return t.with_barycenter_from(given, list);
          },
          "weights"_a, "densities"_a, kSelf,
          "Computes a barycenter with the session's settings, and sets it as with_barycenter does.")
      .def(
          "with_barycenter_with",
          [](Trace& t, GivenNumbers weights, GivenTensors densities,
             std::optional<Tensor> coupling) -> Trace& {
            const auto list = tensors_of(densities);
            const auto given = trace_weights(weights, list.size());
            const Unlock unlock;
            return t.with_barycenter_with(given, list, coupling);
          },
          "weights"_a, "densities"_a, "coupling"_a = nb::none(), kSelf,
          "The same with this coupling, or none.")
      .def(
          "with_infinity",
          [](Trace& t, GivenTensors levels, GivenNumbers curvatures) -> Trace& {
            const auto list = tensors_of(levels);
            const auto given =
                optional_numbers("with_infinity", curvatures).value_or(std::vector<double>{});
            const Unlock unlock;
            return t.with_infinity(list, given);
          },
          "levels"_a, "curvatures"_a = nb::none(), kSelf,
          "Sets reference tensors of the seed's shape, the levels. The result has their mean, "
          "their squared norms times |curvatures|, and the path's distances from them.")
      .def("resonate", &Trace::resonate, Unlocked(), "Evaluates the trace along its path.")
      .def("resonate_with_hypergrad", &Trace::resonate_with_hypergrad, "hypergrad"_a, Unlocked(),
           "The same, and the barycenter's path onto the tape.")
      .def("objective_gradient", objective_gradient, nb::kw_only(), "output"_a = nb::none(),
           "barycenter"_a = nb::none(), "tower"_a = nb::none(), Unlocked(), kObjectiveGradientDoc)
      .def_prop_ro(
          "sot_plan", [](const Trace& t)->Result<"SoT3DPlan | None"> {
            return t.sot_plan() ? nb::cast(*t.sot_plan()) : nb::none();
          },
          "The attached spiral plan, or None.")
      .def("__repr__", &Trace::repr);
}
