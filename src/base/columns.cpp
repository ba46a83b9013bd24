#include "base/columns.hpp"

#include <utf8proc.h>

#include <algorithm>
#include <cstdint>

#include "base/shown.hpp"
#include "base/unicode.hpp"

namespace spiraltorch {
namespace {

std::size_t columns_of(std::uint32_t code) {
  return static_cast<std::size_t>(utf8proc_charwidth(static_cast<utf8proc_int32_t>(code)));
}

// Returns the byte length and the width of the longest prefix that fits in `most` columns.
std::pair<std::size_t, std::size_t> end_of(std::string_view text, std::size_t most) {
  std::size_t width = 0;
  std::size_t i = 0;
  while (i < text.size()) {
    const auto code = first_code_point(text.substr(i));
    const std::size_t more = code ? columns_of(*code) : 1;
    if (width + more > most) break;
    width += more;
    i += code ? utf8_length(text[i]) : 1;
  }
  return {i, width};
}

}  // namespace

std::size_t column_width(std::string_view text) { return end_of(text, std::string::npos).second; }

std::string cut_to_width(std::string_view text, std::size_t most) {
  if (column_width(text) <= most) return std::string(text);
  return std::string(text.substr(0, end_of(text, most - std::min<std::size_t>(most, 1)).first)) +
         "…";
}

std::string in_columns(const std::vector<std::vector<std::string>>& rows, std::size_t left) {
  std::vector<std::size_t> widths;
  for (const auto& row : rows) {
    widths.resize(std::max(widths.size(), row.size()));
    for (std::size_t j = 0; j < row.size(); ++j) {
      widths[j] = std::max(widths[j], column_width(printable(row[j])));
    }
  }
  std::string out;
  for (const auto& row : rows) {
    std::string line;
    for (std::size_t j = 0; j < row.size(); ++j) {
      const std::string cell = printable(row[j]);
      const std::string blanks(widths[j] - column_width(cell), ' ');
      line += (j == 0 ? "" : "  ") + (j < left ? cell + blanks : blanks + cell);
    }
    line.erase(line.find_last_not_of(' ') + 1);
    out += line + '\n';
  }
  return out;
}

}  // namespace spiraltorch
