#pragma once

#include <optional>
#include <string_view>

#include "io/graph/outline_line.hpp"

namespace spiraltorch::io {

/// The form of an outline by its first lines; nothing where they show none.
[[nodiscard]] std::optional<OutlineDialect> outline_dialect(std::string_view head);

}  // namespace spiraltorch::io
