#pragma once

// Reads the columns that a view shows for its nodes (link, image, text, colour and size) from a
// file or from record batches.

#include <string>
#include <vector>

#include "base/json.hpp"
#include "spiraltorch/view/view.hpp"
#include "view/key_column.hpp"

namespace spiraltorch::detail {

// The shown columns, each with one value per node: {"link": ["", "https://…"]}. The object is empty
// if none is requested. The hierarchy, if given, distinguishes a child column from a parent column.
[[nodiscard]] Json view_cells(const ViewOptions& options, const std::vector<std::string>& names,
                              const FindNode& find, const Hierarchy* hierarchy);

}  // namespace spiraltorch::detail
