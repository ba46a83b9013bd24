// Embeddings that follow a hierarchy as it changes: `extend`, `add` and `place`.
#include <optional>
#include <string>

#include "embed.hpp"
#include "node_arguments.hpp"
#include "signatures.hpp"

using st::HierarchyEmbedding;

void bind_embed_growth(nb::module_& m, nb::class_<HierarchyEmbedding>& c) {
  using Growth = st::EmbeddingGrowth;
  auto growth = nb::class_<Growth>(m, "EmbeddingGrowth", "What `extend` changed, by name.")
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
      "add"_a = false,
      "Follows a hierarchy that has changed: new nodes get points, all others keep theirs. "
      "refine='near' may also move the new nodes' relatives, 'all' every node, where ranks get "
      "better: `epochs` passes over these, 3 by default. With add=True the hierarchy holds new "
      "edges only, and no node is removed.");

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
      "Adds one node and returns its row; all others keep their points.");

  c.def(
      "place",
      [](const HierarchyEmbedding& e, GivenNodeList parents, GivenNodeList children) {
        const auto above = names_in("place", parents), below = names_in("place", children);
        const Unlock unlock;
        return e.place(above, below);
      },
      "parents"_a = nb::tuple(), "children"_a = nb::tuple(),
      "The point that such a node would get, as a row of vectors.");
}
