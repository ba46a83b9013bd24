// Embedding a hierarchy in one call, by construction where possible.
#pragma once

#include <cstdint>
#include <optional>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/embed/embedding.hpp"

namespace spiraltorch {

/// Embeds a hierarchy in one call. The default `options.method` is "auto", which constructs an
/// exact embedding where possible, and otherwise trains one. If `progress` stops a training, the
/// result is unfinished and can be resumed.
///
/// @code
///   const auto embedding = embed_hierarchy(Hierarchy::wordnet_mammals(), {.dim = 5});
///   embedding.is_ancestor("carnivore.n.01", "dog.n.01");
/// @endcode
[[nodiscard]] SPIRALTORCH_API HierarchyEmbedding
embed_hierarchy(const Hierarchy& hierarchy, EmbeddingOptions options = {},
                const ProgressCallback& progress = {});

/// Returns the smallest dimension, up to 20, in which the construction embeds every node exactly,
/// or nullopt if there is none. It searches by bisection, with the dtype, seed and threads of
/// `options`.
[[nodiscard]] SPIRALTORCH_API std::optional<std::int64_t> smallest_exact_dim(
    const Hierarchy& hierarchy, EmbeddingOptions options = {});

}  // namespace spiraltorch
