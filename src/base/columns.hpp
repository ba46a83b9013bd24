// Measuring and aligning text for a terminal.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace spiraltorch {

/// The display width of a printable text: East Asian characters and emoji take two columns, and
/// combining marks none.
[[nodiscard]] std::size_t column_width(std::string_view text);

/// Truncates the text with "…" if it is wider than `most` columns.
[[nodiscard]] std::string cut_to_width(std::string_view text, std::size_t most);

/// Formats rows as a table with two spaces between columns. The first `left` columns are
/// left-aligned and the others right-aligned. Control characters are escaped, and no line ends in a
/// space.
[[nodiscard]] std::string in_columns(const std::vector<std::vector<std::string>>& rows,
                                     std::size_t left = 1);

}  // namespace spiraltorch
