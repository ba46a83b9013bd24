// Detects the dialect of an outline.
#pragma once

#include <optional>
#include <string_view>

#include "io/graph/outline_line.hpp"

namespace spiraltorch::io {

/// Detects the dialect from the first lines; nothing if they are not an outline.
[[nodiscard]] std::optional<OutlineDialect> outline_dialect(std::string_view head);

}  // namespace spiraltorch::io
