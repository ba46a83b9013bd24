#include "io/number.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <limits>
#include <string>

#include "base/strings.hpp"

namespace spiraltorch::io {
namespace {

// Whether an out-of-range number overflows rather than underflows, by the position of its first
// significant digit.
bool is_large(std::string_view number) {
  const std::size_t mark = number.find_first_of("eE");
  const std::string_view digits = number.substr(0, mark);
  const std::size_t first = digits.find_first_of("123456789");
  const std::size_t point = std::min(digits.find('.'), digits.size());
  std::int64_t exponent = 0;
  if (mark != std::string_view::npos) {
    std::string_view written = number.substr(mark + 1);
    const bool negative = written.starts_with('-');
    if (negative || written.starts_with('+')) written.remove_prefix(1);
    const auto code = std::from_chars(written.data(), written.data() + written.size(), exponent).ec;
    if (code != std::errc()) exponent = std::numeric_limits<std::int64_t>::max() / 2;
    if (negative) exponent = -exponent;
  }
  return static_cast<std::int64_t>(point) - static_cast<std::int64_t>(first) + exponent > 0;
}

std::optional<double> plain_number(std::string_view text) {
  double value = 0.0;
  const auto [end, code] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (end != text.data() + text.size() || code == std::errc::invalid_argument) return {};
  if (code == std::errc()) return value;
  const double size = is_large(text) ? std::numeric_limits<double>::infinity() : 0.0;
  return text.starts_with('-') ? -size : size;
}

}  // namespace

std::string_view trimmed(std::string_view text) noexcept {
  // Fast path: this function runs for every cell, and few cells have spaces to strip.
  const bool is_bare = text.empty() || (text.front() > ' ' && text.back() > ' ');
  return is_bare ? text : strip(text, " \t");
}

std::optional<double> number_of(std::string_view text, char decimal) {
  text = trimmed(text);
  if (text.size() > 1 && text[0] == '+' && text[1] != '-') text.remove_prefix(1);
  if (decimal == '.') return plain_number(text);
  const std::size_t mark = text.find(decimal);
  if (text.find('.') != std::string_view::npos) return {};
  if (mark == std::string_view::npos) return plain_number(text);
  std::string pointed(text);
  pointed[mark] = '.';
  return plain_number(pointed);
}

}  // namespace spiraltorch::io
