#pragma once

#include <optional>

#include "hierarchy/read/table_layout.hpp"

/// Detects the layout of a table from its first records. The rules of layout_rules.hpp are tried in
/// a fixed order, and the first that matches decides.
namespace spiraltorch::read {

/// FormatError for a table without a layout, or with several.
[[nodiscard]] TableLayout detect_layout(io::TableHead& sample, const ReadOptions& options);

/// A layout with only the column titles and the first data record filled in.
[[nodiscard]] TableLayout detect_titles(const io::TableHead& sample,
                                        const std::optional<bool>& header);

}  // namespace spiraltorch::read
