// Locale-independent parsing of plain numbers.
#pragma once

#include <algorithm>
#include <charconv>
#include <optional>
#include <string_view>

namespace spiraltorch::io {

/// Parses a decimal number, "inf" or "nan", allowing surrounding spaces and a plus sign. Overflow
/// gives infinity, and underflow 0. Nothing for other text.
[[nodiscard]] std::optional<double> number_of(std::string_view text, char decimal = '.');

/// Parses a text that is exactly one integer. Nothing for other text, or if `T` cannot hold it.
template <class T>
[[nodiscard]] std::optional<T> integer_of(std::string_view text, int base = 10) {
  T value = 0;
  const auto [end, code] = std::from_chars(text.data(), text.data() + text.size(), value, base);
  return code == std::errc() && end == text.data() + text.size() ? std::optional(value)
                                                                 : std::nullopt;
}

/// These functions test for ASCII digits and letters, independently of the locale.
[[nodiscard]] constexpr bool is_digit(int c) noexcept { return c >= '0' && c <= '9'; }
[[nodiscard]] constexpr bool is_letter(int c) noexcept {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

/// Whether a text consists of one or more ASCII digits.
[[nodiscard]] constexpr bool is_digits(std::string_view text) noexcept {
  return !text.empty() && std::ranges::all_of(text, is_digit);
}

/// Whether a text consists of ASCII digits after an optional minus sign.
[[nodiscard]] constexpr bool is_whole(std::string_view text) noexcept {
  return is_digits(text.substr(text.starts_with('-') ? 1 : 0));
}

/// The text without spaces and tabs around it.
[[nodiscard]] std::string_view trimmed(std::string_view text) noexcept;

}  // namespace spiraltorch::io
