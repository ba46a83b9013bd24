#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string_view>

#include "io/table.hpp"

/// Detects a table's decimal mark, and parses its numbers.
namespace spiraltorch::io {

/// The decimal mark of a table.
struct Decimal {
  char mark = '.';
  bool known = true;  ///< if false, "1,250" is ambiguous
};

/// Whether a record is data, not a header: all its values are numbers, and they are not just column
/// indices such as 0, 1, 2 or 1, 2, 3.
[[nodiscard]] bool looks_like_data(const Table& record);

/// Infers the decimal mark from the next records' cells in these columns. Without evidence it is a
/// point, which counts as known if the delimiter is a comma.
[[nodiscard]] Decimal decimal_of(Table& table, std::span<const std::size_t> columns);

/// Parses a formatted number (see `table::read_number`). Returns nullopt for other text and for an
/// ambiguous number.
[[nodiscard]] std::optional<double> amount_of(std::string_view text, Decimal decimal);

/// Throws the FormatError for a cell that is not a finite number, with a remedy if there is one.
[[noreturn]] void refuse_number(const Table& table, std::size_t cell, Decimal decimal);

}  // namespace spiraltorch::io
