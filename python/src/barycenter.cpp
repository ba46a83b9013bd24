#include "barycenter.hpp"

#include <algorithm>
#include <cmath>
#include <spiraltorch/base/progress.hpp>
#include <spiraltorch/base/text.hpp>
#include <utility>

#include "progress_end.hpp"
#include "stored.hpp"

using st::Tensor;

namespace {

constexpr std::size_t kStages = 5;
constexpr double kQuietSeconds = 2.0;  // shorter calls show no progress bar

constexpr const char* kBarycenterDoc = R"(Computes the weighted average of densities.

Parameters
----------
densities : sequence of M tensors or arrays of one shape
    Non-negative masses on N cells. Each is divided by its sum, which gives p[u].
weights : sequence of M floats, default=None
    The weights W[u] >= 0, by default all 1.
entropy_weight : float, default=0.0
    Smooths the result if positive, and sharpens it if negative. Must be 0 for transport.
beta_j : float, default=0.0
    The factor of `coupling`. For transport, choose about 1 / (squared distance of an outlier).
coupling : (M, M) tensor, default=None
    J[u, v] says how much the difference D[u, v] between two densities counts. D is the
    symmetric Kullback-Leibler divergence, or for transport the squared Wasserstein distance.
mode : {'geometric', 'transport'}, default='geometric'
    'geometric' returns prod(p[u] ** (W[u] / (sum(W) + entropy_weight))), normalised, which is 0
    wherever one density is. Densities with no cell in common are refused. 'transport' moves
    the mass, and minimises the weighted sum of squared Wasserstein distances.
positions : (N, d) or (N,) tensor, default=None
    For transport, the coordinates of the cells in row-major order; by default their row and
    column. A full, evenly spaced grid, such as the bins of a colour histogram, is much faster.
reweight : bool, default=False
    Multiplies W[u] by exp(-beta_j * sum(J[u, v] * D[u, v] for v)), and restores the sum of W.
progress : bool, default=True
    Shows a progress bar if the call takes more than two seconds.

Returns
-------
dict
    'density' is the barycenter, which sums to 1. 'kl_energy' is sum(W[u] * KL(density, p[u])), or
    for transport sum(W[u] * squared Wasserstein distance) within 1%. 'entropy' is the density's,
    in nats. 'coupling_energy' is beta_j / 2 * sum(J * D). 'objective' is kl_energy -
    entropy_weight * entropy + coupling_energy. 'effective_weight' is sum(W) + entropy_weight.
    'intermediates' are five stages that end at the barycenter. With `reweight`, 'weights' are
    those that were used. For transport, the stages, 'kl_energy' and 'objective' are computed when
    first read, which can take much longer than the density. Pass `dict(result)` to Polars or
    pyarrow, which would bypass that.

Raises
------
InvalidArgument
    For negative masses or weights, or too many cells for transport. A grid may have 2**20 cells,
    8,192 along an axis, and M * N up to 2**24. Otherwise N times the cells with mass may be 2**24.)";

st::ZSpaceBarycenter solved(const LazyBarycenter& s) {
  nb::object bar;
  if (s.progress && s.options.mode == st::BarycenterMode::transport) {
    bar = nb::module_::import_("spiraltorch._progress").attr("embedding_bar")();
  }
  const auto end = bar.is_valid() ? end_of(bar) : nullptr;
  const Unlock unlock;
  const st::ProgressScope scope([&bar](const st::CallProgress& p) {
    if (!bar.is_valid() || p.seconds < kQuietSeconds) return;
    const Lock lock;
    bar.attr("show_phase")(p);
  });
  return st::z_space_barycenter(s.densities, s.weights, s.options);
}

std::vector<LazyStage> lazy_stages(const LazyBarycenter& b) {
  std::vector<LazyStage> out(kStages, {nb::find(b)});
  for (std::size_t k = 0; k < kStages; ++k) out[k].index = k;
  return out;
}

AnyDict barycenter_dict(const LazyBarycenter& lazy) {
  const st::ZSpaceBarycenter& b = lazy.known;
  nb::dict d;
  d["density"] = b.density.clone();
  d["kl_energy"] = b.kl_energy;
  d["entropy"] = b.entropy;
  d["coupling_energy"] = b.coupling_energy;
  d["objective"] = b.objective;
  d["effective_weight"] = b.effective_weight;
  d["intermediates"] = lazy_stages(lazy);
  if (!std::isnan(b.objective)) {
    return d;
  }
  const nb::object kind = nb::module_::import_("spiraltorch._lazy_dict").attr("LazyDict");
  return nb::borrow<nb::dict>(
      kind.attr("deferring")(d, nb::find(lazy), nb::make_tuple("kl_energy", "objective")));
}

template <class T>
auto of_stage(T st::BarycenterIntermediate::* member, bool energies = false) {
  return [=](const LazyStage& stage) -> T { return stage.get(energies).*member; };
}

template <class T>
auto of_result(T st::ZSpaceBarycenter::* member, bool energies = false) {
  return [=](LazyBarycenter& b) -> T {
    return b.with({.stages = false, .energies = energies}).*member;
  };
}

void bind_stage(nb::module_& m) {
  using Stage = st::BarycenterIntermediate;
  nb::class_<LazyStage>(m, "BarycenterIntermediate",
                        "A stage between the weighted mean (interpolation 0), or for transport the "
                        "first density, and the barycenter (1). `z_space_barycenter` describes "
                        "its energies.")
      .def_prop_ro("interpolation", of_stage(&Stage::interpolation))
      .def_prop_ro("density", [](const LazyStage& s) { return s.get(false).density.clone(); })
      .def_prop_ro("kl_energy", of_stage(&Stage::kl_energy, true))
      .def_prop_ro("entropy", of_stage(&Stage::entropy))
      .def_prop_ro("objective", of_stage(&Stage::objective, true))
      .def(
          "as_tuple", [](const LazyStage& s) { return s.get(true).as_tuple(); },
          "(interpolation, density, kl_energy, entropy, objective).")
      .def("__repr__", [](const LazyStage& s) {
        if (nb::cast<const LazyBarycenter&>(s.of).densities.empty()) {
          return s.get(true).repr();
        }
        const double alpha = static_cast<double>(s.index) / (kStages - 1);
        return st::text("BarycenterIntermediate(interpolation=", alpha, ")");
      });
}

void bind_result(nb::module_& m) {
  using Found = st::ZSpaceBarycenter;
  nb::class_<LazyBarycenter>(
      m, "ZSpaceBarycenter",
      "The barycenter of densities and its energies, which `z_space_barycenter` describes.")
      .def_prop_ro("density", [](const LazyBarycenter& b) { return b.known.density.clone(); })
      .def_prop_ro("kl_energy", of_result(&Found::kl_energy, true))
      .def_prop_ro("entropy", of_result(&Found::entropy))
      .def_prop_ro("coupling_energy", of_result(&Found::coupling_energy))
      .def_prop_ro("objective", of_result(&Found::objective, true))
      .def_prop_ro("effective_weight", of_result(&Found::effective_weight))
      .def_prop_ro("weights", of_result(&Found::weights),
                   "The weights of the densities, after reweighting.")
      .def("intermediates", lazy_stages,
           "Five stages with objectives that do not increase. For transport they are computed when "
           "one is first read.")
      .def("as_dict", barycenter_dict, "Returns all fields as a dict.")
      .def(
          "view",
          [](LazyBarycenter& b, GivenPath path, const std::optional<Tensor>& colors) {
            on_file (&Found::view)(b.with({.stages = true, .energies = false}), path, colors);
          },
          "path"_a, "colors"_a = nb::none(),
          "Draws the stages into the SVG file at `path`, as curves or heat maps. With `colors`, an "
          "RGB row for each cell, they are drawn as colour bars.")
      .def("__repr__", [](const LazyBarycenter& b) { return b.known.repr(); });
}

}  // namespace

st::ZSpaceBarycenter LazyBarycenter::with(Needs needs) {
  const bool lacks_stages =
      needs.stages && (needs.energies || known.intermediates.size() < kStages);
  if (densities.empty() || !(lacks_stages || (needs.energies && std::isnan(known.objective)))) {
    return known;
  }
  LazyBarycenter arguments = *this;
  arguments.options.intermediates = needs.stages;
  arguments.options.energies = needs.energies;
  const st::ZSpaceBarycenter found = solved(arguments);
  if (densities.empty()) {
    return known;  // another thread has finished first
  }

  // Keep values that are already known, so that repeated reads agree.
  if (std::isnan(known.objective)) {
    known.kl_energy = found.kl_energy;
    known.objective = found.objective;
  }
  if (needs.stages) {
    known.intermediates = found.intermediates;
  }
  known.intermediates.back().kl_energy = known.kl_energy;
  known.intermediates.back().objective = known.objective;
  const auto is_unknown = [](const auto& stage) { return std::isnan(stage.objective); };
  if (needs.stages && std::ranges::none_of(found.intermediates, is_unknown)) {
    densities.clear();
  }
  return known;
}

st::BarycenterIntermediate LazyStage::get(bool energies) const {
  const bool is_last = index + 1 == kStages;
  const auto stages = nb::cast<LazyBarycenter&>(of).with({!is_last, energies}).intermediates;
  return stages.at(is_last ? stages.size() - 1 : index);
}

LazyBarycenter solve_barycenter(GivenTensors densities, GivenNumbers weights,
                                st::BarycenterOptions options, bool progress) {
  options.intermediates = options.mode == st::BarycenterMode::geometric;
  options.energies = false;
  LazyBarycenter out{{},
                     tensors_of(densities),
                     optional_numbers("barycenter", weights),
                     std::move(options),
                     progress};
  out.known = solved(out);
  if (out.options.intermediates) out.densities.clear();

  // The caller may change the arguments before the stages are computed.
  for (Tensor& density : out.densities) density = density.detach().clone();
  for (auto* given : {&out.options.coupling, &out.options.positions}) {
    if (*given) *given = (*given)->detach().clone();
  }
  return out;
}

LazyBarycenter& barycenter_of(const char* op, nb::handle given) {
  if (nb::isinstance<LazyBarycenter>(given)) {
    return nb::cast<LazyBarycenter&>(given);
  }
  std::vector<LazyStage> stages;
  if (!nb::isinstance<nb::dict>(given) ||
      !nb::try_cast(given.attr("get")("intermediates"), stages) || stages.empty()) {
    raise_type_error("[", op, "] barycenter: expected a ZSpaceBarycenter, or the dict that ",
                     "z_space_barycenter returns");
  }

  // The stages refer to the original result, which is unaffected if the user has edited the dict.
  auto& result = nb::cast<LazyBarycenter&>(stages[0].of);
  const nb::object density = given.attr("get")("density");
  const Tensor* stated = tensor_in(density);
  bool is_unchanged = stages.size() == kStages && stated != nullptr &&
                      stated->shape() == result.known.density.shape() &&
                      stated->data() == result.known.density.data();
  for (std::size_t i = 0; i < stages.size(); ++i) {
    is_unchanged = is_unchanged && stages[i].index == i && stages[i].of.is(stages[0].of);
  }
  if (!is_unchanged) {
    st::fail(st::Errc::invalid_value, op,
             "barycenter: the dict's \"density\" or \"intermediates\" differ from what "
             "z_space_barycenter returned. Pass other tensors to with_infinity, and other stages "
             "to accumulate_barycenter_path");
  }
  return result;
}

std::vector<st::BarycenterIntermediate> stages_of(nb::handle list) {
  constexpr const char* kOp = "accumulate_barycenter_path";
  if (nb::isinstance<LazyBarycenter>(list) || nb::isinstance<nb::dict>(list)) {
    return barycenter_of(kOp, list).with({.stages = true, .energies = false}).intermediates;
  }
  if (PySequence_Check(list.ptr()) == 0 || PyUnicode_Check(list.ptr())) {
    raise_type_error("[", kOp, "] intermediates: expected a barycenter, or a sequence of ",
                     "intermediates, which its method intermediates() returns");
  }
  std::vector<st::BarycenterIntermediate> out;
  for (const nb::handle item : list) out.push_back(nb::cast<LazyStage>(item).get(false));
  return out;
}

void bind_barycenter(nb::module_& m) {
  bind_stage(m);
  bind_result(m);
  m.def(
      "z_space_barycenter",
      [](GivenTensors densities, GivenNumbers weights, double entropy_weight, double beta_j,
         std::optional<Tensor> coupling, const std::string& mode, std::optional<Tensor> positions,
         bool reweight, bool progress) {
        const nb::object kept = nb::cast(
            solve_barycenter(densities, weights,
                             {entropy_weight, beta_j, std::move(coupling),
                              st::parse_barycenter_mode(mode), std::move(positions), reweight},
                             progress));
        const auto& out = nb::cast<const LazyBarycenter&>(kept);
        AnyDict result = barycenter_dict(out);
        if (reweight) result["weights"] = out.known.weights;
        return result;
      },
      "densities"_a, "weights"_a = nb::none(), "entropy_weight"_a = 0.0, "beta_j"_a = 0.0,
      "coupling"_a = nb::none(), "mode"_a = "geometric", "positions"_a = nb::none(),
      "reweight"_a = false, nb::kw_only(), "progress"_a = true, kBarycenterDoc);
}
