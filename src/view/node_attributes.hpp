#pragma once

// Reads the columns that a view shows for its nodes (link, image, text, colour and size) from a
// file or from record batches.

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.hpp"
#include "spiraltorch/view/view.hpp"

namespace spiraltorch::detail {

// Returns the row of the node with the given name, or -1.
using FindNode = std::function<std::int64_t(std::string_view)>;

// The shown columns, each with one value per node: {"link": ["", "https://…"]}. The object is empty
// if none is requested. The hierarchy, if given, distinguishes a child column from a parent column.
[[nodiscard]] Json view_cells(const ViewOptions& options, const std::vector<std::string>& names,
                              const FindNode& find, const Hierarchy* hierarchy);

}  // namespace spiraltorch::detail
