#include <spiraltorch/nn/embedding.hpp>

#include "arrays.hpp"
#include "embed.hpp"
#include "node_arguments.hpp"
#include "stored.hpp"

using st::HierarchyEmbedding;

namespace {

void bind_evaluation(nb::class_<HierarchyEmbedding>& c) {
  using Sample = std::optional<std::int64_t>;
  c.def(
      "evaluate",
      [](const HierarchyEmbedding& e, const st::Hierarchy* h, Sample sample, std::uint64_t seed,
         const std::string& relation) {
        return h != nullptr ? e.evaluate(*h, sample, seed, relation)
                            : e.evaluate(sample, seed, relation);
      },
      "hierarchy"_a = nb::none(), "sample"_a = nb::none(), "seed"_a = 0, "relation"_a = "ancestors",
      Unlocked(),
      "Exact reconstruction: each ancestor of u ranked among all nodes not linked to u; of "
      "`sample` nodes drawn by seed, if given. With relation='parents' each direct parent is "
      "ranked among all other nodes, ancestors included. The hierarchy defaults to the embedding's "
      "own.");
  c.def("evaluate_links",
        nb::overload_cast<const st::Hierarchy&, const st::Hierarchy&>(
            &HierarchyEmbedding::evaluate_links, nb::const_),
        "train"_a, "test"_a, Unlocked(),
        "Link prediction: each edge of test ranked among all nodes linked to u in neither. The "
        "result also scores the edges that train does not imply by transitivity (`not_implied`).");
  c.def("evaluate_links",
        nb::overload_cast<const st::Hierarchy&>(&HierarchyEmbedding::evaluate_links, nb::const_),
        "test"_a, Unlocked(), "The same with the embedding's own hierarchy as train.");
  c.def(
      "evaluate_distances",
      [](const HierarchyEmbedding& e, const st::Hierarchy* h, Sample sample, std::uint64_t seed) {
        return h != nullptr ? e.evaluate_distances(*h, sample, seed)
                            : e.evaluate_distances(sample, seed);
      },
      "hierarchy"_a = nb::none(), "sample"_a = nb::none(), "seed"_a = 0, Unlocked(),
      "How well distances follow the lengths of the hierarchy's shortest paths, with weights as "
      "lengths; of `sample` nodes to all others, if given. The hierarchy defaults to the "
      "embedding's own.");
}

void bind_neighbours(nb::module_& m, nb::class_<HierarchyEmbedding>& c) {
  using Neighbours = st::EmbeddingNeighbours;
  auto neighbours =
      nb::class_<Neighbours>(m, "EmbeddingNeighbours",
                             "The nearest nodes of several, nearest first.")
          .def_ro("indices", &Neighbours::indices, "(queries, k): rows of the embedding.")
          .def_ro("distances", &Neighbours::distances, "(queries, k).");
  bind_state(neighbours, &Neighbours::indices, &Neighbours::distances);
  // Before the overload for names, which takes everything and says what is wrong with it.
  c.def(
      "nearest",
      [](const HierarchyEmbedding& e, const st::Tensor& point, std::int64_t k) {
        return unlocked([&] { return e.nearest(point, k); });
      },
      "point"_a, "k"_a = 10,
      "The k nodes nearest to a point that need not be a node's, given as a row of vectors.");
  c.def(
      "nearest",
      [](const HierarchyEmbedding& e, const NodeArgument& name, std::int64_t k,
         bool labels) -> ScoredNames {
        const HierarchyEmbedding now(e);
        nb::list out;
        for (const auto& [other, distance] :
             unlocked([&, node = name.text("nearest")] { return now.nearest(node, k); })) {
          out.append(nb::make_tuple(
              labelled_name(other, labels ? now.label(now.index(other)) : other), distance));
        }
        return out;
      },
      "name"_a, "k"_a = 10, nb::kw_only(), "labels"_a = false,
      "Up to k nearest other nodes with their distances. These are mostly ancestors: "
      "`most_similar` finds siblings. With labels=True, ids print with their labels.");
  c.def(
      "nearest_many",
      [](const HierarchyEmbedding& e, const std::vector<NodeArgument>& names, std::int64_t k) {
        std::vector<std::string> nodes;
        nodes.reserve(names.size());
        for (const NodeArgument& name : names) nodes.push_back(name.text("nearest_many"));
        return unlocked([&] { return e.nearest_many(nodes, k); });
      },
      "names"_a, "k"_a = 10, "The same for several nodes: row numbers and distances.");
}

AnyResult to_pandas(const HierarchyEmbedding& e) {
  const HierarchyEmbedding now(e);
  const nb::object self = nb::cast(now), pandas = nb::module_::import_("pandas");
  const nb::object ids = pandas.attr("Index")(now.names(), "name"_a = "id"),
                   labels = self.attr("labels");
  nb::object frame = pandas.attr("DataFrame")(self.attr("numpy")(), ids).attr("add_prefix")("x");
  if (!labels.equal(self.attr("names"))) frame.attr("insert")(0, "label", labels);
  return frame;
}

}  // namespace

void bind_embed_queries(nb::module_& m, nb::class_<HierarchyEmbedding>& c) {
  bind_evaluation(c);
  bind_embed_report(m, c);
  bind_neighbours(m, c);
  c.def(
      "distance",
      [](const HierarchyEmbedding& e, GivenNodeList a, GivenNodeList b) -> AnyResult {
        const auto x = names_in("distance", a), y = names_in("distance", b);
        if (is_one_node(a) && is_one_node(b)) return nb::cast(e.distance(x[0], y[0]));
        return array_like(a, b, unlocked([&] { return e.distance(x, y); }));
      },
      "a"_a, "b"_a, "The distance of two nodes, or of arrays of them, pair by pair.");
  c.def(
      "ancestors_guess",
      [](const HierarchyEmbedding& e, const NodeArgument& name, std::int64_t k) {
        return unlocked(
            [&, node = name.text("ancestors_guess")] { return e.ancestors_guess(node, k); });
      },
      "name"_a, "k"_a = 10,
      "The k nearest of the nodes whose norm is smaller, with their distances.");
  c.def(
      "score",
      [](const HierarchyEmbedding& e, const NodeArgument& child, const NodeArgument& parent,
         double alpha) {
        return unlocked([&, below = child.text("score"), above = parent.text("score")] {
          return e.score(below, above, alpha);
        });
      },
      "child"_a, "parent"_a, "alpha"_a = 1000.0,
      "-(1 + alpha (|parent| - |child|)) d(child, parent): the larger, the more likely that parent "
      "is above child.");
  bind_embed_predictions(m, c);
  c.def(
      "transform",
      [](const HierarchyEmbedding& e, GivenNodeList names) {
        return unlocked([&, nodes = names_in("transform", names)] { return e.transform(nodes); });
      },
      "names"_a, "The rows of `vectors` of these nodes.");
  c.def("to_pandas", to_pandas,
        "A data frame indexed by id, with the columns label (if there are labels), x0, x1, ...");
  c.def("to_poincare", &HierarchyEmbedding::to_poincare, Unlocked(),
        "(nodes, dim) points of the ball, a copy.");
  c.def("to_lorentz", &HierarchyEmbedding::to_lorentz, Unlocked(),
        "(nodes, dim + 1) points of the hyperboloid, time first.");
  c.def("to_module", &HierarchyEmbedding::to_module, "name"_a = "poincare_embedding", Unlocked(),
        "A PoincareEmbedding of the points; row i is names[i].");
  c.def("export_word2vec", on_file(&HierarchyEmbedding::export_word2vec), "path"_a,
        "space"_a = nb::none(),
        "word2vec's text format; `space` replaces white space in names, an error without it.");
}
