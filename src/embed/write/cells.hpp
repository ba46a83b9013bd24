#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "spiraltorch/embed/hierarchy.hpp"

namespace spiraltorch::write {

void put_quoted(std::string& out, std::string_view cell);

/// What begins as a formula does, behind a single quote: spreadsheets take it for text then. One
/// that begins with such quotes gets another, so that different texts stay different.
[[nodiscard]] std::string without_formula(std::string_view text);

/// The same for what follows each ';' in a text. Spreadsheets that separate cells by ';' ignore the
/// quotes around a cell that is not the first of its line.
[[nodiscard]] std::string without_inner_formulas(std::string_view text);

/// What `read` would make something else of in a hierarchy's table, or nothing: "1.0" is "1" among
/// numbers that are all written so, some letters have two forms, and some lines look like outlines.
[[nodiscard]] std::optional<std::string> fault_of_table(const Hierarchy& h, std::string_view table,
                                                        bool labels);

}  // namespace spiraltorch::write
