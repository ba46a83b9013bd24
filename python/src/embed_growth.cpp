// Embeddings that follow a hierarchy as it changes: `extend`, `add` and `place`.
#include <optional>
#include <string>

#include "embed.hpp"
#include "node_arguments.hpp"
#include "signatures.hpp"

using st::HierarchyEmbedding;

constexpr const char* kExtendDoc =
    "Updates the embedding for a changed hierarchy. New nodes get points, and existing\n"
    "nodes keep their points.\n\n"
    "Parameters\n----------\n"
    "hierarchy : Hierarchy, path or list of edges\n"
    "    The new version.\n"
    "refine : {'near', 'all'}, optional\n"
    "    Also moves the new nodes' relatives, or every node, where ranks improve.\n"
    "epochs : int, default 3\n"
    "    The number of refinement passes.\n"
    "add : bool, default False\n"
    "    Whether `hierarchy` holds only new edges, so that no node is removed.\n\n"
    "Returns\n-------\n"
    "EmbeddingGrowth\n"
    "    The added, removed and moved nodes.";

void bind_embed_growth(nb::module_& m, nb::class_<HierarchyEmbedding>& c) {
  using Growth = st::EmbeddingGrowth;
  auto growth =
      nb::class_<Growth>(m, "EmbeddingGrowth", "The names of the nodes that `extend` changed.")
          .def_ro("added", &Growth::added)
          .def_ro("removed", &Growth::removed)
          .def_ro("moved", &Growth::moved, "Existing nodes whose points changed.")
          .def("__repr__", [](const Growth& g) { return st::to_text(g); });
  bind_state(growth, &Growth::added, &Growth::removed, &Growth::moved);

  c.def(
      "extend",
      [](HierarchyEmbedding& e, GivenHierarchy given, const std::optional<std::string>& refine,
         std::optional<std::int64_t> epochs, bool add) {
        const auto hierarchy = hierarchy_in(given);
        const Unlock unlock;
        return e.extend(*hierarchy, {refine.value_or("none"), epochs, add});
      },
      "hierarchy"_a, "refine"_a = nb::none(), "epochs"_a = nb::none(), nb::kw_only(),
      "add"_a = false, kExtendDoc);

  c.def(
      "add",
      [](HierarchyEmbedding& e, const NodeArgument& name, GivenNodeList parents,
         GivenNodeList children) {
        const std::string node = name.text("add");
        const auto above = names_in("add", parents), below = names_in("add", children);
        const Unlock unlock;
        return e.add(node, above, below);
      },
      "name"_a, "parents"_a = nb::tuple(), "children"_a = nb::tuple(),
      "Adds one node. All others keep their points.\n\n"
      "Parameters\n----------\n"
      "name : str\n"
      "    The new node.\n"
      "parents, children : node or list of nodes, optional\n"
      "    The existing nodes directly above and below it.\n\n"
      "Returns\n-------\n"
      "int\n"
      "    The row of the new node.");

  c.def(
      "place",
      [](const HierarchyEmbedding& e, GivenNodeList parents, GivenNodeList children) {
        const auto above = names_in("place", parents), below = names_in("place", children);
        const Unlock unlock;
        return e.place(above, below);
      },
      "parents"_a = nb::tuple(), "children"_a = nb::tuple(),
      "The point that a new node would get, as a row of `vectors`.\n\n"
      "Parameters\n----------\n"
      "parents, children : node or list of nodes, optional\n"
      "    The existing nodes directly above and below it.");
}
