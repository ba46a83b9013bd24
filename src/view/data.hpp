#pragma once

// The JSON that a view's page reads: labels, edges, coordinates and node attributes, of an
// embedding or of a hierarchy alone. Arrays of numbers are encoded in base64.

#include "base/json.hpp"
#include "spiraltorch/view/view.hpp"

namespace spiraltorch::detail {

[[nodiscard]] Json view_data(const HierarchyEmbedding& embedding, const ViewOptions& options);
[[nodiscard]] Json view_data(const Hierarchy& hierarchy, const ViewOptions& options);

/// Returns the embedding's own hierarchy. Returns null if there is none, or if it has a cycle and
/// so cannot be laid out.
[[nodiscard]] std::shared_ptr<const Hierarchy> default_hierarchy(
    const HierarchyEmbedding& embedding);

}  // namespace spiraltorch::detail
