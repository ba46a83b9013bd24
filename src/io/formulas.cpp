#include "io/formulas.hpp"

#include <algorithm>
#include <array>

#include "io/number.hpp"

namespace spiraltorch::io {
namespace {

// The characters that OWASP's "CSV Injection" lists, and their full-width forms.
constexpr auto kFormulaStarts =
    std::to_array<std::string_view>({"=", "+", "-", "@", "\t", "\r", "\n", "＝", "＋", "－", "＠"});

// Whether a text is a sign and a number as people write it: "-5", "+1,200.5 %" or "-1e-3".
bool is_signed_number(std::string_view text) {
  if (!text.starts_with('+') && !text.starts_with('-')) {
    return false;
  }
  const std::size_t end = text.find_first_not_of("0123456789.,% ", 1);
  if (end == std::string_view::npos) {
    return true;
  }
  std::string_view exponent = text.substr(end + 1);
  if (exponent.starts_with('+') || exponent.starts_with('-')) {
    exponent.remove_prefix(1);
  }
  // Without the digit before it, "-E5" would refer to a cell.
  return (text[end] == 'e' || text[end] == 'E') && is_digit(text[end - 1]) && is_digits(exponent);
}

bool is_formula(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of('\''), text.size()));
  const auto begins = [text](std::string_view start) { return text.starts_with(start); };
  return std::ranges::any_of(kFormulaStarts, begins) && !is_signed_number(text);
}

// Copies a cell, and lets `put` append each part that is a formula. The first part is judged with
// the rest of the cell, as a spreadsheet that separates by commas sees it.
template <class Put>
std::string with_formulas(std::string_view cell, const Put& put) {
  std::string out;
  for (std::size_t begin = 0; begin <= cell.size();) {
    const std::string_view part = cell.substr(begin, cell.find(';', begin) - begin);
    out += begin == 0 ? "" : ";";
    if (is_formula(begin == 0 ? cell : part)) {
      put(out, part);
    } else {
      out += part;
    }
    begin += part.size() + 1;
  }
  return out;
}

}  // namespace

std::string guarded(std::string_view cell) {
  return with_formulas(cell,
                       [](std::string& out, std::string_view part) { (out += '\'') += part; });
}

std::string unguarded(std::string_view cell) {
  return with_formulas(cell, [](std::string& out, std::string_view part) {
    out += part.substr(part.starts_with('\'') ? 1 : 0);
  });
}

}  // namespace spiraltorch::io
