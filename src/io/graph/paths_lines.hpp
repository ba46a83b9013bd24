// Helpers that examine the first lines of a text, for the detectors of paths and arrows.
#pragma once

#include <string_view>
#include <vector>

namespace spiraltorch::io {

using TextLines = std::vector<std::string_view>;

/// The lines of `head`, without blank lines and table rulings.
[[nodiscard]] TextLines first_lines(std::string_view head);

/// Removes comments: "# a comment", and "#comment" if it lacks the separator `joint`.
void drop_remarks(TextLines& lines, std::string_view joint);
[[nodiscard]] bool is_remark(std::string_view line, std::string_view joint) noexcept;

/// Whether the lines form a table: they have tabs, or equally many commas, semicolons or bars,
/// other than the separator `joint`.
[[nodiscard]] bool have_cells(const TextLines& lines, std::string_view joint = {});

}  // namespace spiraltorch::io
