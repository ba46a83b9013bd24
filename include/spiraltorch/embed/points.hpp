// An embedding as the encoding of a table's categorical column.
#pragma once

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/data/table_encoding.hpp"
#include "spiraltorch/embed/embedding.hpp"

namespace spiraltorch {

/// Returns an embedding's vectors as features for a table's column of nodes, so that a model
/// generalises to related and unseen nodes. A cell may hold a name or a unique label. Points are
/// scaled to the unit ball; those of a Euclidean embedding are unchanged.
///
/// @code
///   const auto table = dataset::from_table("dogs.csv", "weight",
///                                          {.points = {{"breed", named_points(embedding)}}});
/// @endcode
[[nodiscard]] SPIRALTORCH_API dataset::NamedPoints named_points(
    const HierarchyEmbedding& embedding);

}  // namespace spiraltorch
