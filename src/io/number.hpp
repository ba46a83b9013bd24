// Locale-independent parsing of plain numbers.
#pragma once

#include <optional>
#include <string_view>

namespace spiraltorch::io {

/// Parses a decimal number, "inf" or "nan", allowing surrounding spaces and a plus sign. Overflow
/// gives infinity, and underflow 0. Nothing for other text.
[[nodiscard]] std::optional<double> number_of(std::string_view text, char decimal = '.');

/// These functions test for ASCII digits and letters, independently of the locale.
[[nodiscard]] constexpr bool is_digit(int c) noexcept { return c >= '0' && c <= '9'; }
[[nodiscard]] constexpr bool is_letter(int c) noexcept {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

/// The text without spaces and tabs around it.
[[nodiscard]] std::string_view trimmed(std::string_view text) noexcept;

}  // namespace spiraltorch::io
