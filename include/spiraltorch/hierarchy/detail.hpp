#pragma once

// What the Python package needs to read open files and lists. It is not part of the API.

#include <string>
#include <string_view>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

namespace spiraltorch::detail {

/// Reads the content of a file with this name, which may be empty. The name chooses the format as a
/// path does, but is never opened. If that format refuses the content, the content decides alone.
[[nodiscard]] SPIRALTORCH_API Hierarchy read_hierarchy_content(const std::string& name,
                                                               std::string_view content,
                                                               const ReadOptions& options);

/// Like `Hierarchy::from_edges`. With `has_weights`, the weights of a repeated edge are added.
[[nodiscard]] SPIRALTORCH_API Hierarchy hierarchy_of_edges(List<NamedEdge> edges, bool has_weights);

}  // namespace spiraltorch::detail
