#include "embed.hpp"

#include <nanobind/stl/function.h>
#include <nanobind/stl/map.h>

#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/progress.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/dist/communicator.hpp>
#include <spiraltorch/embed/detail.hpp>
#include <spiraltorch/embed/embedding.hpp>

#include "aliases.hpp"
#include "arrays.hpp"
#include "cached.hpp"
#include "node_arguments.hpp"
#include "progress_end.hpp"
#include "stored.hpp"

using st::Hierarchy;
using st::HierarchyEmbedding;

st::ProgressCallback progress_of(nb::handle progress) {
  const bool is_bar_of_another =
      progress.is(nb::handle(Py_True)) && st::distributed::current().rank() > 0;
  const bool given =
      !progress.is_none() && !progress.is(nb::handle(Py_False)) && !is_bar_of_another;
  auto callback = nb::borrow<nb::object>(progress);
  std::shared_ptr<st::ProgressScope> phases;  // a construction has no epochs
  if (given && progress.is(nb::handle(Py_True))) {
    callback = nb::module_::import_("spiraltorch._progress").attr("embedding_bar")();
    phases = std::make_shared<st::ProgressScope>([bar = nb::handle(callback)](const auto& p) {
      if (p.call != "construct" && p.call != "certify") return;
      const Lock lock;
      bar.attr("show_phase")(p);
    });
  }
  if (given && PyCallable_Check(callback.ptr()) == 0) {
    raise_type_error("progress: got ", nb::type_name(callback.type()).c_str(),
                     ", expected True, False, None or a callable");
  }
  const auto end = end_of(callback);
  return [kept = keep_alive(callback), given, end, phases](const st::EmbeddingProgress& p) {
    const Lock lock;
    if (PyErr_CheckSignals() != 0) nb::raise_python_error();
    if (!given) return true;
    const nb::object go_on = (*kept)(p);
    return go_on.is_none() || static_cast<bool>(nb::bool_(go_on));
  };
}

namespace {

bool fit(HierarchyEmbedding& e, GivenHierarchy given, GivenEmbeddingProgress progress) {
  const auto h = hierarchy_in(given);
  const auto callback = progress_of(progress);
  const Unlock unlock;
  return e.fit(*h, callback);
}

bool resume(HierarchyEmbedding& e, const Hierarchy* h, GivenEmbeddingProgress progress) {
  const auto callback = progress_of(progress);
  const Unlock unlock;
  return h != nullptr ? e.resume(*h, callback) : e.resume(callback);
}

// One argument for each row of the table of options.
template <class... T>
void bind_constructor(nb::class_<HierarchyEmbedding>& c,
                      const st::detail::EmbeddingOptionField<T>&... fields) {
  const st::EmbeddingOptions defaults = HierarchyEmbedding().options();
  std::string doc = "What is None follows from the number of nodes and the objective.\n";
  ((doc += st::text("\n- `", fields.name, "`: ", fields.description, '.')), ...);
  doc += "\n- `random_state`: scikit-learn's name for `seed`.";
  const auto construct = [](HierarchyEmbedding* self, T... values,
                            std::optional<std::uint64_t> random_state) {
    st::EmbeddingOptions options;
    std::apply([&](const auto&... field) { ((options.*field.member = std::move(values)), ...); },
               st::detail::kEmbeddingOptionFields);
    options.seed = seed_of(random_state, options.seed);
    new (self) HierarchyEmbedding(std::move(options));
  };
  c.def("__init__", construct, (nb::arg(fields.name) = defaults.*fields.member)..., nb::kw_only(),
        "random_state"_a = nb::none(), doc.c_str());
}

AnyDict options_of(const HierarchyEmbedding& e) {
  nb::dict d;
  st::detail::for_each_embedding_option(
      [&](const auto& field) { d[field.name] = e.options().*field.member; });
  return d;
}

void bind_results(nb::module_& m) {
  using Evaluation = st::EmbeddingEvaluation;
  using Level = Evaluation::Level;
  auto level = nb::class_<Level>(m, "EmbeddingLevel", "The scores of a part of the pairs.")
                   .def_ro("mean_rank", &Level::mean_rank)
                   .def_ro("map", &Level::map)
                   .def_ro("nodes", &Level::nodes)
                   .def_ro("pairs", &Level::pairs);
  bind_state(level, &Level::mean_rank, &Level::map, &Level::nodes, &Level::pairs);
  auto evaluation =
      nb::class_<Evaluation>(m, "EmbeddingEvaluation",
                             "Scores of reconstruction or link prediction.")
          .def_ro("mean_rank", &Evaluation::mean_rank, "Over ranked pairs.")
          .def_ro("map", &Evaluation::map, "Over nodes with one.")
          .def_ro("nodes", &Evaluation::nodes)
          .def_ro("pairs", &Evaluation::pairs)
          .def_ro("sampled", &Evaluation::sampled, "Whether the nodes were drawn from more.")
          .def_ro("per_depth", &Evaluation::per_depth, "The same by depth.")
          .def_ro("implied_fraction", &Evaluation::implied_fraction,
                  "After `evaluate_links`: the fraction of the test edges that follow from the "
                  "training edges by transitivity. The transitive closure predicts these without "
                  "any model.")
          .def_ro("not_implied", &Evaluation::not_implied,
                  "The scores of the other test edges, or None if there are none. They are ranked "
                  "among the nodes that are neither ancestors in the training edges nor linked in "
                  "the test.")
          .def("__repr__", [](const Evaluation& e) { return st::to_text(e); });
  bind_state(evaluation, &Evaluation::mean_rank, &Evaluation::map, &Evaluation::nodes,
             &Evaluation::pairs, &Evaluation::sampled, &Evaluation::per_depth,
             &Evaluation::implied_fraction, &Evaluation::not_implied);
  // The pickles of versions up to 0.5.0 lack the last two parts.
  using ShortState =
      std::tuple<double, double, std::int64_t, std::int64_t, bool, std::map<std::int64_t, Level>>;
  evaluation.def("__setstate__", [](Evaluation& e, const ShortState& state) {
    std::apply([&e](const auto&... parts) { new (&e) Evaluation{parts...}; }, state);
  });
  using Distances = st::DistanceEvaluation;
  auto distances =
      nb::class_<Distances>(m, "DistanceEvaluation",
                            "How well distances d follow the lengths t of paths in a hierarchy.")
          .def_ro("average_distortion", &Distances::average_distortion,
                  "The mean of |d / (scale * t) - 1|; 0 is perfect.")
          .def_ro("worst_distortion", &Distances::worst_distortion,
                  "The largest d / t over the smallest; 1 is perfect.")
          .def_ro("scale", &Distances::scale,
                  "Distance for a length of 1, at which the average is least.")
          .def_ro("pairs", &Distances::pairs, "Of nodes with a length between them.")
          .def_ro("sampled", &Distances::sampled, "Whether these are not all.")
          .def("__repr__", [](const Distances& e) { return st::to_text(e); });
  bind_state(distances, &Distances::average_distortion, &Distances::worst_distortion,
             &Distances::scale, &Distances::pairs, &Distances::sampled);
  using Progress = st::EmbeddingProgress;
  auto progress = nb::class_<Progress>(m, "EmbeddingProgress", "The progress after one epoch.")
                      .def_ro("epoch", &Progress::epoch)
                      .def_ro("epochs", &Progress::epochs)
                      .def_ro("loss", &Progress::loss)
                      .def_ro("pairs_per_second", &Progress::pairs_per_second)
                      .def_ro("seconds_left", &Progress::seconds_left)
                      .def("__repr__", [](const Progress& p) { return st::to_text(p); });
  bind_state(progress, &Progress::epoch, &Progress::epochs, &Progress::loss,
             &Progress::pairs_per_second, &Progress::seconds_left);
}

// Another thread may fit the embedding: a copy stays as it is, and keeps the names that it gives
// out no longer than it lives.
auto cached_names(const HierarchyEmbedding& e) {
  const HierarchyEmbedding now(e);
  return cached(e, "names", [&] { return now.names(); }, st::detail::names_owner(now));
}

auto cached_labels(const HierarchyEmbedding& e) {
  const HierarchyEmbedding now(e);
  const auto labels = [&] {
    std::vector<std::string> out;
    for (std::int64_t row = 0; row < now.size(); ++row) out.push_back(now.label(row));
    return out;
  };
  return cached(e, "labels", labels, st::detail::names_owner(now));
}

void bind_use(nb::class_<HierarchyEmbedding>& c) {
  c.def("fit", fit, "hierarchy"_a, "progress"_a = nb::none(),
        "Trains from the start, or constructs (see `method`); progress(p) returning False stops. "
        "Takes whatever `Hierarchy.read` does. Returns whether it finished.");
  c.def("resume", resume, "hierarchy"_a = nb::none(), "progress"_a = nb::none(),
        "Resumes a stopped or loaded training, by default on the embedding's own hierarchy.");
  c.def("without_hierarchy", &HierarchyEmbedding::without_hierarchy, Unlocked(),
        "A copy that shares names and points and has no `hierarchy`.");
  c.def_prop_ro(
      "vectors", &HierarchyEmbedding::vectors,
      "(nodes, dim) points, a copy; (nodes, dim + 1), time first, of a Lorentz embedding.");
  c.def_prop_ro("names", cached_names, "Names by row, as a read-only list.");
  c.def_prop_ro("labels", cached_labels,
                "By row, the label beside a name, else the name, as a read-only list.");
  c.def(
      "label",
      [](const HierarchyEmbedding& e, const NodeArgument& name) {
        const HierarchyEmbedding now(e);
        return now.label(now.index(name.text("label")));
      },
      "name"_a, "The label beside a node's name, else the name.");
  c.def(
      "__getitem__",
      [](const HierarchyEmbedding& e, GivenNodeList name) {
        return is_one_node(name) ? e.vector(node_name("vector", name))
                                 : e.transform(names_in("vector", name));
      },
      "name"_a, "The row of `vectors` of a name, or the rows of a list of names.");
  c.def(
      "__contains__",
      [](const HierarchyEmbedding& e, nb::handle name) {
        const auto text = name_looked_for(name);
        return text && e.contains(*text);
      },
      "name"_a.none());
  c.def("__iter__",
        [](const HierarchyEmbedding& e) -> NameIterator { return nb::iter(cached_names(e)); });
  c.def_prop_ro("epochs_done", &HierarchyEmbedding::epochs_done, "Epochs trained.");
  c.def_prop_ro("exact_nodes", &HierarchyEmbedding::exact_nodes,
                "The certificate of a constructed embedding: the number of nodes whose ancestors "
                "are provably their nearest nodes. None for a trained one.");
  c.def_prop_ro("is_fitted", &HierarchyEmbedding::is_fitted, "Whether there are vectors.");
  c.def_prop_ro("options", options_of, "What it was made with; None follows from the nodes.");
  c.def_prop_ro("dim", [](const HierarchyEmbedding& e) { return e.options().dim; }, "Dimensions.");
  c.def_prop_ro(
      "curvature", [](const HierarchyEmbedding& e) { return e.options().curvature; },
      "Curvature of the ball.");
  c.def(
      "index",
      [](const HierarchyEmbedding& e, const NodeArgument& name) {
        return e.index(name.text("index"));
      },
      "name"_a, "Row of a name, or of a label that one node alone has.");
  c.def(
      "save",
      [](const HierarchyEmbedding& e, GivenPath path, bool index, bool hierarchy) {
        const std::string file = path_of(path);
        const Unlock unlock;
        e.save(file, {.index = index, .hierarchy = hierarchy});
      },
      "path"_a, "index"_a = false, nb::kw_only(), "hierarchy"_a = true,
      "safetensors with names, model, training state and the hierarchy's edges, which "
      "hierarchy=False leaves out; with index=True also what search.Index needs.");
  c.def_static("load", on_file(&HierarchyEmbedding::load), "path"_a, "Reads what save wrote.");
  c.def("export_csv", on_file(&HierarchyEmbedding::export_csv), "path"_a, "guard_formulas"_a = true,
        "name, then coordinates, separated by commas. guard_formulas is as in `Hierarchy.write`.");
  c.def("__len__",
        [](const HierarchyEmbedding& e) { return HierarchyEmbedding(e).names().size(); });
  c.def("__repr__", &HierarchyEmbedding::repr);
}

}  // namespace

void bind_embed(nb::module_& m) {
  bind_results(m);
  auto c = nb::class_<HierarchyEmbedding>(m, "HierarchyEmbedding", embedding_slots(),
                                          nb::is_weak_referenceable(),
                                          "Points of the Poincaré ball for the nodes of a "
                                          "hierarchy (Nickel & Kiela 2017).");
  std::apply([&c](const auto&... fields) { bind_constructor(c, fields...); },
             st::detail::kEmbeddingOptionFields);
  bind_use(c);
  bind_embed_queries(m, c);
  bind_embed_construction(m);
  bind_embed_growth(m, c);
  bind_embed_points(m, c);
  bind_embed_exchange(c);
  bind_embed_view(c);
  bind_hierarchy_queries(m);
}
