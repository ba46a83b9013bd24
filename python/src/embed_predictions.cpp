#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/embed/embedding.hpp>

#include "embed.hpp"
#include "hierarchy_edges.hpp"
#include "spiraltorch/base/text.hpp"

using st::EmbeddingGuess;
using st::Hierarchy;
using st::HierarchyEmbedding;

namespace {

std::string repr_of(const EmbeddingGuess& prediction) {
  constexpr std::size_t kShown = 3;
  nb::list first;
  for (std::size_t i = 0; i < std::min(kShown, prediction.size()); ++i)
    first.append(prediction[i].first);
  const std::string names = nb::cast<std::string>(nb::repr(first));
  return st::text("EmbeddingGuess(question='", prediction.question, "', nodes=", prediction.size(),
                  ", first=", names, ")");
}

// Implements `in`. As in queries, the integer 7 matches the node "7".
bool has_name_or_pair(const EmbeddingGuess& prediction, Given<"object"> item) {
  const bool is_name = nb::isinstance<nb::str>(item) || PyIndex_Check(item.ptr()) != 0;
  const nb::object all = is_name ? nb::cast(prediction.names()) : nb::cast(prediction.nodes);
  const nb::object wanted = is_name ? nb::object(nb::str(item)) : nb::borrow(item);
  return nb::cast<bool>(all.attr("__contains__")(wanted));
}

void bind_pickles(nb::class_<EmbeddingGuess>& prediction) {
  bind_state(prediction, &EmbeddingGuess::question, &EmbeddingGuess::of, &EmbeddingGuess::nodes,
             &EmbeddingGuess::labels, &EmbeddingGuess::in_hierarchy, &EmbeddingGuess::missing,
             &EmbeddingGuess::of_labels, &EmbeddingGuess::missing_labels);
  using Former =
      std::tuple<std::string, std::vector<std::string>, std::vector<EmbeddingGuess::Node>,
                 std::vector<std::string>, std::optional<std::vector<bool>>,
                 std::optional<std::vector<std::string>>>;
  prediction.def(
      // older pickles lack the last two fields
      "__setstate__", [](EmbeddingGuess& x, const Former& state) {
        std::apply([&x](const auto&... values) { new (&x) EmbeddingGuess{values...}; }, state);
      });
}

void bind_predicted_nodes(nb::module_& m) {
  auto prediction =
      nb::class_<EmbeddingGuess>(
          m, "EmbeddingGuess",
          "The result of a query that is inferred from the vectors, as pairs of name and distance. "
          "It is exact for the exact nodes of a constructed embedding, and otherwise a prediction.")
          .def_ro("question", &EmbeddingGuess::question,
                  "The kind of query, such as \"ancestors\" or \"closest parents\".")
          .def_ro("of", &EmbeddingGuess::of, "The queried nodes.")
          .def_ro("nodes", &EmbeddingGuess::nodes,
                  "Names, and their distances from the first queried node.")
          .def_ro("labels", &EmbeddingGuess::labels,
                  "The labels of the nodes; a node without one has its name.")
          .def_ro("in_hierarchy", &EmbeddingGuess::in_hierarchy,
                  "For each node, whether the hierarchy confirms it; None without a hierarchy.")
          .def_ro(
              "missing", &EmbeddingGuess::missing,
              "The nodes that the hierarchy has and the result lacks; None without a hierarchy.")
          .def_ro("of_labels", &EmbeddingGuess::of_labels, "The labels of the queried nodes.")
          .def_ro("missing_labels", &EmbeddingGuess::missing_labels, "The labels of `missing`.")
          .def_prop_ro("names", &EmbeddingGuess::names, "The names, without the distances.")
          .def_prop_ro("best", &EmbeddingGuess::best, "The first name; None if nothing was found.")
          .def("__len__", &EmbeddingGuess::size)
          .def("__contains__", has_name_or_pair, "item"_a.none(),
               "Whether `item` is one of the names, or one of the pairs.")
          .def("__iter__",
               [](const EmbeddingGuess& g)
                   -> nb::typed<nb::iterator, nb::typed<nb::tuple, nb::str, nb::float_>> {
                 return nb::iter(nb::cast(g.nodes));
               })
          .def(
              "__getitem__",
              [](const EmbeddingGuess& g, std::int64_t i) {
                const auto count = static_cast<std::int64_t>(g.size());
                if (i < -count || i >= count) {
                  st::fail(st::Errc::out_of_range, "EmbeddingGuess",
                           st::text("index: got ", i, ", expected one of its ", count, " nodes"));
                }
                return g[static_cast<std::size_t>(i < 0 ? i + count : i)];
              },
              "index"_a)
          .def(
              "__getitem__",
              [](const EmbeddingGuess& g, const nb::slice& range) {
                const auto [start, stop, step, count] = range.compute(g.size());
                std::vector<EmbeddingGuess::Node> out;
                for (std::size_t i = 0; i < count; ++i) {
                  out.push_back(
                      g[static_cast<std::size_t>(start + static_cast<Py_ssize_t>(i) * step)]);
                }
                return out;
              },
              "range"_a)
          .def("__repr__", repr_of);
  bind_forms(prediction);
  bind_pickles(prediction);
}

using Question = EmbeddingGuess (HierarchyEmbedding::*)(std::string_view, const Hierarchy*) const;

template <Question kAsk>
void bind_query(nb::class_<HierarchyEmbedding>& c, const char* function, const char* about) {
  c.def(
      function,
      [function](const HierarchyEmbedding& e, const NodeArgument& name,
                 const Hierarchy* hierarchy) {
        const std::string node = name.text(function);
        const Unlock unlock;
        return (e.*kAsk)(node, hierarchy);
      },
      "name"_a, "hierarchy"_a = nb::none(), about);
}

}  // namespace

constexpr const char* kClosestParentsDoc =
    "Infers a node's most likely parents from the vectors, the best first.\n\n"
    "Parameters\n----------\n"
    "name : str or int\n"
    "    The node, by id, label or path.\n"
    "k : int, default 10\n"
    "    The number of parents to return.\n"
    "hierarchy : Hierarchy, optional\n"
    "    The true edges. `in_hierarchy` then flags each correct node, and `missing`\n"
    "    lists those that were not found.\n\n"
    "Returns\n-------\n"
    "EmbeddingGuess\n"
    "    Pairs of name and distance.";

constexpr const char* kAncestorsDoc =
    "Infers a node's ancestors from the vectors, from the lowest to the root.\n\n"
    "Parameters\n----------\n"
    "name : str or int\n"
    "    The node, by id, label or path.\n"
    "hierarchy : Hierarchy, optional\n"
    "    The true edges. `in_hierarchy` then flags each correct node, and `missing`\n"
    "    lists those that were not found.\n\n"
    "Returns\n-------\n"
    "EmbeddingGuess\n"
    "    Pairs of name and distance.";

constexpr const char* kChildrenDoc =
    "Infers the nodes whose most likely parent is this one, nearest first.\n\n"
    "Parameters\n----------\n"
    "name : str or int\n"
    "    The node, by id, label or path.\n"
    "hierarchy : Hierarchy, optional\n"
    "    The true edges. `in_hierarchy` then flags each correct node, and `missing`\n"
    "    lists those that were not found.\n\n"
    "Returns\n-------\n"
    "EmbeddingGuess\n"
    "    Pairs of name and distance.";

void bind_embed_predictions(nb::module_& m, nb::class_<HierarchyEmbedding>& c) {
  bind_predicted_nodes(m);
  c.def(
      "is_ancestor",
      [](const HierarchyEmbedding& e, const NodeArgument& ancestor, const NodeArgument& node) {
        const std::string above = ancestor.text("is_ancestor"), below = node.text("is_ancestor");
        const Unlock unlock;
        return e.is_ancestor(above, below);
      },
      "ancestor"_a, "node"_a,
      "Whether the vectors put `ancestor` above `node`. For a constructed embedding this is one "
      "inner product, and correct for every exact node; for a trained one it is a prediction.");
  c.def(
      "closest_parents",
      [](const HierarchyEmbedding& e, const NodeArgument& name, std::int64_t k,
         const Hierarchy* hierarchy) {
        const std::string node = name.text("closest_parents");
        const Unlock unlock;
        return e.closest_parents(node, k, hierarchy);
      },
      "name"_a, "k"_a = 10, "hierarchy"_a = nb::none(), kClosestParentsDoc);
  bind_query<&HierarchyEmbedding::ancestors>(c, "ancestors", kAncestorsDoc);
  bind_query<&HierarchyEmbedding::children>(c, "children", kChildrenDoc);
  bind_query<&HierarchyEmbedding::descendants>(
      c, "descendants",
      "Infers the nodes that have this one among their ancestors, nearest first.\n\n"
      "Parameters\n----------\n"
      "name : str or int\n"
      "    The node, by id, label or path.\n"
      "hierarchy : Hierarchy, optional\n"
      "    The true edges. `in_hierarchy` then flags each correct node, and `missing`\n"
      "    lists those that were not found.\n\n"
      "Returns\n-------\n"
      "EmbeddingGuess\n"
      "    Pairs of name and distance.");
  c.def(
      "lowest_common_ancestor",
      [](const HierarchyEmbedding& e, const nb::args& names, const Hierarchy* hierarchy) {
        std::vector<std::string> nodes;
        for (const nb::handle name : names) {
          nodes.push_back(node_name("lowest_common_ancestor", name));
        }
        const Unlock unlock;
        return e.lowest_common_ancestor(nodes, hierarchy);
      },
      "names"_a, "hierarchy"_a = nb::none(),
      nb::sig("def lowest_common_ancestor(self, *names: str | int, hierarchy: Hierarchy | None = "
              "None) -> EmbeddingGuess"),
      "Infers the lowest node above all given ones, which may be one of them.\n\n"
      "Parameters\n----------\n"
      "*names : str or int\n"
      "    The nodes, by id, label or path.\n"
      "hierarchy : Hierarchy, optional\n"
      "    The true edges. `in_hierarchy` then flags each correct node, and `missing`\n"
      "    lists those that were not found.\n\n"
      "Returns\n-------\n"
      "EmbeddingGuess\n"
      "    Pairs of name and distance.");
}
