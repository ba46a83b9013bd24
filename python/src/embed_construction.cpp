// `Hierarchy.embed` and the search for an exact dimension, and embeddings that follow a hierarchy
// as it changes.
#include <spiraltorch/embed/construction.hpp>
#include <spiraltorch/embed/detail.hpp>
#include <string>

#include "embed.hpp"
#include "node_arguments.hpp"
#include "signatures.hpp"

using st::HierarchyEmbedding;

namespace {

HierarchyEmbedding embed_in_one_call(const st::Hierarchy& hierarchy, std::int64_t dim,
                                     std::string method, GivenEmbeddingProgress progress,
                                     const nb::kwargs& others) {
  // C++ cannot tell an option that is given from its default.
  st::detail::for_each_embedding_option([&](const auto& field) {
    const bool is_given = others.contains(field.name) && !others[field.name].is_none();
    if (method == "auto" && field.is_for_training() && is_given) method = "train";
  });
  auto out = nb::cast<HierarchyEmbedding>(
      nb::type<HierarchyEmbedding>()(dim, "method"_a = method, **others));
  const auto callback = progress_of(progress);
  const Unlock unlock;
  out.fit(hierarchy, callback);
  return out;
}

}  // namespace

void bind_embed_construction(nb::module_& m) {
  const st::EmbeddingOptions usual;
  class_of<st::Hierarchy>().def(
      "embed", embed_in_one_call, "dim"_a = usual.dim, nb::kw_only(), "method"_a = "auto",
      "progress"_a = nb::none(), "options"_a,
      nb::sig("def embed(self, dim: int = 10, *, method: str = 'auto', progress: bool | "
              "collections.abc.Callable[[EmbeddingProgress], bool | None] | None = None, "
              "**options: typing.Any) -> HierarchyEmbedding"),
      "Returns a fitted HierarchyEmbedding; `options` are those of its constructor. With "
      "method='auto' the points are exact by construction. They are trained instead if an "
      "option of the training is given, or, with a warning, if training scores higher.");
  m.def(
      "smallest_exact_dim",
      [](const st::Hierarchy& hierarchy, std::string dtype, std::uint64_t seed) {
        const Unlock unlock;
        return st::smallest_exact_dim(hierarchy, {.seed = seed, .dtype = std::move(dtype)});
      },
      "hierarchy"_a, nb::kw_only(), "dtype"_a = usual.dtype, "seed"_a = usual.seed,
      "The fewest dimensions, up to 20, in which the construction makes every node exact; None if "
      "20 do not.");
}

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
