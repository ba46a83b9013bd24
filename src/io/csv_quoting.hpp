#pragma once

#include <string>
#include <string_view>

// Cells of CSV files for writing: quoting (RFC 4180), and escaping of text that spreadsheets would
// run as a formula.
namespace spiraltorch::io {

void put_quoted(std::string& out, std::string_view cell);

/// Prefixes a single quote to text that a spreadsheet would run as a formula. Such text that
/// already has quotes gets one more, so that distinct texts stay distinct.
[[nodiscard]] std::string without_formula(std::string_view text);

/// Escapes formulas after each ';' too. Spreadsheets that separate cells by ';' ignore the quotes
/// around a cell that is not the first of its line.
[[nodiscard]] std::string without_inner_formulas(std::string_view text);

}  // namespace spiraltorch::io
