#include <spiraltorch/base/text.hpp>
#include <spiraltorch/embed/report.hpp>

#include "embed.hpp"

using st::Hierarchy;
using st::HierarchyEmbedding;

namespace {

// Quotes a string as Python's repr does.
std::string quoted(const std::string& text) {
  return nb::cast<std::string>(nb::repr(nb::cast(text)));
}

constexpr const char* kCompareSettingsDoc =
    "Trains and evaluates an embedding for each combination of settings.\n\n"
    "Parameters\n----------\n"
    "hierarchy : Hierarchy\n"
    "    The hierarchy to embed.\n"
    "dims : list of int\n"
    "    The dimensions to try.\n"
    "objectives : list of str\n"
    "    The objectives to try.\n"
    "sample : int\n"
    "    The maximum number of nodes. Nodes are sampled with their ancestors.\n"
    "seed : int\n"
    "    The seed of the sample.\n"
    "like : HierarchyEmbedding, optional\n"
    "    An embedding from which the other options are taken.\n"
    "progress : bool or callable, optional\n"
    "    True shows the progress. A callable gets an `EmbeddingProgress`, as in `fit`.\n\n"
    "Returns\n-------\n"
    "SettingsComparison\n"
    "    The scores, with `advice`.";

void bind_comparison(nb::module_& m) {
  using Setting = st::ComparedSetting;
  auto setting =
      nb::class_<Setting>(m, "ComparedSetting", "A setting that was tried, and its scores.")
          .def_ro("dim", &Setting::dim)
          .def_ro("objective", &Setting::objective)
          .def_ro("method", &Setting::method,
                  "'train', or 'auto' for the result of `Hierarchy.embed`, which chooses its own "
                  "objective.")
          .def_ro("map", &Setting::map)
          .def_ro("mean_rank", &Setting::mean_rank)
          .def("__repr__", [](const Setting& s) {
            return st::text("ComparedSetting(dim=", s.dim, ", objective='", s.objective,
                            "', map=", s.map, ", mean_rank=", s.mean_rank, ")");
          });
  bind_state(setting, &Setting::dim, &Setting::objective, &Setting::map, &Setting::mean_rank,
             &Setting::method);
  setting.def("__setstate__",  // pickles of 0.7.0 and earlier have no method
              [](Setting& s, const std::tuple<std::int64_t, std::string, double, double>& state) {
                const auto& [dim, objective, map, mean_rank] = state;
                new (&s) Setting{dim, objective, map, mean_rank};
              });
  using Comparison = st::SettingsComparison;
  auto comparison =
      nb::class_<Comparison>(m, "SettingsComparison",
                             "A comparison of settings that were each trained on the same nodes.")
          .def_ro("settings", &Comparison::settings,
                  "The settings, in the order of their training.")
          .def_ro("nodes", &Comparison::nodes,
                  "The number of nodes that each setting was trained on.")
          .def_ro("sampled", &Comparison::sampled, "Whether the nodes are a sample.")
          .def_ro("finished", &Comparison::finished, "False if a callback stopped the comparison.")
          .def_prop_ro("advice", &Comparison::advice,
                       "How the other settings compare with the first one.")
          .def("smallest_dim", &Comparison::smallest_dim, "objective"_a = "papers",
               "within"_a = 0.005,
               "The fewest dimensions whose MAP is within `within` of the objective's best.")
          .def("__repr__", [](const Comparison& c) {
            return st::text("SettingsComparison(settings=", c.settings.size(), ", nodes=", c.nodes,
                            ")");
          });
  bind_forms(comparison);
  bind_state(comparison, &Comparison::settings, &Comparison::nodes, &Comparison::sampled,
             &Comparison::finished);
  const st::SettingsToCompare usual;
  m.def(
      "compare_settings",
      [](const Hierarchy& hierarchy, std::vector<std::int64_t> dims,
         std::vector<std::string> objectives, std::int64_t sample, std::uint64_t seed,
         const HierarchyEmbedding* like, GivenEmbeddingProgress progress) {
        const auto model = like == nullptr ? st::EmbeddingOptions() : like->options();
        const auto callback = progress_of(progress);
        const Unlock unlock;
        return st::compare_settings(
            hierarchy, model, {std::move(dims), std::move(objectives), sample, seed}, callback);
      },
      "hierarchy"_a, "dims"_a = usual.dims, "objectives"_a = usual.objectives,
      "sample"_a = usual.sample, "seed"_a = usual.seed, "like"_a = nb::none(),
      "progress"_a = nb::none(), kCompareSettingsDoc);
}

void bind_report(nb::module_& m) {
  using Node = st::ReportedNode;
  auto node =
      nb::class_<Node>(m, "ReportedNode", "How well a node's ancestors are found.")
          .def_ro("name", &Node::name)
          .def_ro("label", &Node::label)
          .def_ro("depth", &Node::depth)
          .def_ro("ancestors", &Node::ancestors)
          .def_ro("mean_rank", &Node::mean_rank)
          .def_ro("average_precision", &Node::average_precision)
          .def("__repr__", [](const Node& n) {
            return st::text("ReportedNode(name=", quoted(n.name), ", mean_rank=", n.mean_rank,
                            ", average_precision=", n.average_precision, ")");
          });
  bind_state(node, &Node::name, &Node::label, &Node::depth, &Node::ancestors, &Node::mean_rank,
             &Node::average_precision);
  using Branch = st::ReportedBranch;
  auto branch =
      nb::class_<Branch>(m, "ReportedBranch", "The scores of a node together with its descendants.")
          .def_ro("name", &Branch::name)
          .def_ro("label", &Branch::label)
          .def_ro("size", &Branch::size, "The number of nodes in the branch.")
          .def_ro("nodes", &Branch::nodes, "The number of the branch's nodes that were ranked.")
          .def_ro("pairs", &Branch::pairs)
          .def_ro("mean_rank", &Branch::mean_rank)
          .def_ro("map", &Branch::map)
          .def("__repr__", [](const Branch& b) {
            return st::text("ReportedBranch(name=", quoted(b.name), ", nodes=", b.nodes,
                            ", map=", b.map, ")");
          });
  bind_state(branch, &Branch::name, &Branch::label, &Branch::size, &Branch::nodes, &Branch::pairs,
             &Branch::mean_rank, &Branch::map);
  using Report = st::EmbeddingReport;
  auto report =
      nb::class_<Report>(m, "EmbeddingReport",
                         "A report on an embedding's weak spots. Print it for a summary.")
          .def_ro("evaluation", &Report::evaluation, "The result of `evaluate`.")
          .def_ro("ancestors_f1", &Report::ancestors_f1,
                  "The micro-averaged F1 of `ancestors`; None for a Euclidean embedding.")
          .def_ro("worst_nodes", &Report::worst_nodes, "The nodes with the worst mean ranks.")
          .def_ro("branches", &Report::branches, "The branches that lower the MAP most.")
          .def_ro("comparison", &Report::comparison, "A comparison of this setting with others.")
          .def_prop_ro(
              "advice", [](const Report& r) { return r.comparison ? r.comparison->advice() : ""; },
              "Whether more dimensions or another objective would help, as measured.")
          .def("__repr__", [](const Report& r) {
            return st::text("EmbeddingReport(map=", r.evaluation.map,
                            ", mean_rank=", r.evaluation.mean_rank, ")");
          });
  bind_forms(report);
  bind_state(report, &Report::evaluation, &Report::worst_nodes, &Report::branches,
             &Report::comparison, &Report::ancestors_f1);
  // Earlier releases pickled a report without the F1.
  using Former = std::tuple<st::EmbeddingEvaluation, decltype(Report::worst_nodes),
                            decltype(Report::branches), decltype(Report::comparison)>;
  report.def("__setstate__", [](Report& x, const Former& state) {
    std::apply([&x](const auto&... parts) { new (&x) Report{parts...}; }, state);
  });
}

}  // namespace

void bind_embed_report(nb::module_& m, nb::class_<HierarchyEmbedding>& c) {
  bind_comparison(m);
  bind_report(m);
  const st::ReportOptions usual;
  c.def(
      "report",
      [](const HierarchyEmbedding& e, const Hierarchy* hierarchy, std::int64_t worst,
         std::optional<std::int64_t> sample, std::uint64_t seed, bool compare,
         GivenEmbeddingProgress progress) {
        const auto callback = progress_of(progress);
        const Unlock unlock;
        const st::ReportOptions options{worst, sample, seed, compare};
        return hierarchy != nullptr ? st::embedding_report(e, *hierarchy, options, callback)
                                    : st::embedding_report(e, options, callback);
      },
      "hierarchy"_a = nb::none(), "worst"_a = usual.worst, "sample"_a = nb::none(),
      "seed"_a = usual.seed, "compare"_a = usual.compare, "progress"_a = nb::none(),
      "Finds the nodes, depths and branches whose ancestors are ranked worst.\n\n"
      "Parameters\n----------\n"
      "hierarchy : Hierarchy, optional\n"
      "    By default the embedding's own.\n"
      "worst : int\n"
      "    The number of nodes to list.\n"
      "sample : int, optional\n"
      "    The number of nodes to rank, as in `evaluate`.\n"
      "seed : int\n"
      "    The seed of the samples.\n"
      "compare : bool\n"
      "    Whether to measure more dimensions and the focused objective with the embedding's\n"
      "    own method. This fits several embeddings, of a sample if the hierarchy is large.\n"
      "progress : bool or callable, optional\n"
      "    True shows the progress. A callable gets an `EmbeddingProgress`, as in `fit`.\n\n"
      "Returns\n-------\n"
      "EmbeddingReport\n"
      "    The report. Print it for a summary.");
}
