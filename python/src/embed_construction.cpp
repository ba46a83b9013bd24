// `Hierarchy.embed` and the search for an exact dimension.
#include <spiraltorch/embed/construction.hpp>
#include <spiraltorch/embed/detail.hpp>
#include <string>

#include "embed.hpp"
#include "signatures.hpp"

using st::HierarchyEmbedding;

namespace {

HierarchyEmbedding embed_in_one_call(const st::Hierarchy& hierarchy, std::int64_t dim,
                                     std::string method, GivenEmbeddingProgress progress,
                                     const nb::kwargs& others) {
  // Choose the method here, since the C++ API cannot distinguish a given option from its default.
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
      "Embeds the hierarchy in hyperbolic space.\n\n"
      "Parameters\n----------\n"
      "dim : int, default 10\n"
      "    The number of dimensions.\n"
      "method : {'auto', 'construct', 'train'}, default 'auto'\n"
      "    'auto' constructs exact points. It trains them instead if an option of the\n"
      "    training is given, or, with a warning, if training scores higher. It also\n"
      "    warns if over 1% of the constructed nodes are not exact.\n"
      "progress : bool or callable, optional\n"
      "    True shows the progress. A callable gets an `EmbeddingProgress`, as in `fit`.\n"
      "**options\n"
      "    The options of `HierarchyEmbedding`.\n\n"
      "Returns\n-------\n"
      "HierarchyEmbedding\n"
      "    The fitted embedding.");
  m.def(
      "smallest_exact_dim",
      [](const st::Hierarchy& hierarchy, std::string dtype, std::uint64_t seed) {
        const Unlock unlock;
        return st::smallest_exact_dim(hierarchy, {.seed = seed, .dtype = std::move(dtype)});
      },
      "hierarchy"_a, nb::kw_only(), "dtype"_a = usual.dtype, "seed"_a = usual.seed,
      "The fewest dimensions in which the construction makes every node exact.\n\n"
      "Parameters\n----------\n"
      "hierarchy : Hierarchy\n"
      "    The hierarchy to embed.\n"
      "dtype : str\n"
      "    The precision of the points, as in `HierarchyEmbedding`.\n"
      "seed : int\n"
      "    The seed of the construction.\n\n"
      "Returns\n-------\n"
      "int or None\n"
      "    None if 20 dimensions do not suffice.");
}
