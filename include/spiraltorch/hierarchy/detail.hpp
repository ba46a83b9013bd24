#pragma once

// What the Python package needs to read an open file. It is not part of the API.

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

}  // namespace spiraltorch::detail
