// Cells that hold a double in place of its digits, so that a data frame's measurements need not be
// printed and parsed again. Only `table::NamedRows` asks for such cells and reads them.
#pragma once

#include <cmath>
#include <cstdint>
#include <cstring>

#include "io/table.hpp"

namespace spiraltorch::io {

/// Returns whether a number has a fraction. Only these are carried, since formats differ in how
/// they spell whole numbers.
[[nodiscard]] inline bool has_fraction(double number) noexcept {
  return std::abs(number) < 0x1p52 &&
         static_cast<double>(static_cast<std::int64_t>(number)) != number;
}

/// Returns a cell whose text is the bytes of a double, which must outlive it. It is marked as a
/// quoted number, which no format has.
[[nodiscard]] inline Cell carrying(const double& number) noexcept {
  return {{reinterpret_cast<const char*>(&number), sizeof number}, Cell::Kind::number, true};
}

[[nodiscard]] inline bool carries_number(const Cell& cell) noexcept {
  return cell.quoted && cell.kind == Cell::Kind::number;
}

[[nodiscard]] inline double carried_number(const Cell& cell) noexcept {
  double number = 0.0;
  std::memcpy(&number, cell.text.data(), sizeof number);
  return number;
}

}  // namespace spiraltorch::io
