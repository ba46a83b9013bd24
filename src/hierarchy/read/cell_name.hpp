#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "io/number.hpp"
#include "io/table_head.hpp"

/// Turns the cells of a table into names of nodes, and tests whether a text is a number. Whole
/// numbers are normalized, so that 1.0 and 1 name the same node.
namespace spiraltorch::read {

using io::is_digit;
using io::is_whole;
using io::stripped;

/// Returns the integer part of an integer that is written as a float: "2" for "2.0". Returns "" for
/// "2", "2.5" and "2.000", which may mean two thousand.
[[nodiscard]] std::string_view whole_part(std::string_view text) noexcept;
[[nodiscard]] inline bool has_digit(std::string_view text) noexcept {
  return std::ranges::any_of(text, is_digit);
}
/// Whether a text is a decimal number, optionally with a signed exponent such as "1e-04". An
/// exponent without a sign is not accepted, since "1E5" may be a code.
[[nodiscard]] bool is_number(std::string_view text) noexcept;

/// Converts a table's cells to node names. A name is valid as long as the cell's text, or until two
/// more names have been requested.
class CellNames {
 public:
  /// Returns a cell's name, or "" if it has no value. Throws FormatError if it cannot be a name.
  std::string_view operator()(const io::Table& record, std::size_t cell) {
    const io::Cell& c = record[cell];
    if (c.kind != io::Cell::Kind::text) return convert_typed(record, cell);
    if (c.text.empty()) return c.text;
    const auto plain = [](char edge) { return static_cast<unsigned char>(edge) - 0x21U < 0x5EU; };
    return plain(c.text.front()) && plain(c.text.back()) ? c.text : stripped(c.text);
  }

 private:
  std::string_view convert_typed(const io::Table& record, std::size_t cell);

  std::string numbers_[2];
  std::size_t turn_ = 0;
};

}  // namespace spiraltorch::read
