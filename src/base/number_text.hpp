// Locale-independent formatting of numbers.
#pragma once

#include <array>
#include <charconv>
#include <cmath>
#include <string>

namespace spiraltorch {

/// A number in this format and precision, whatever the locale.
[[nodiscard]] inline std::string number_text(double value, std::chars_format format, int digits) {
  std::array<char, 350> out{};
  return {out.data(),
          std::to_chars(out.data(), out.data() + out.size(), value, format, digits).ptr};
}

/// Formats a number with `decimals` decimal places. NaN is "nan", whatever its sign.
[[nodiscard]] inline std::string fixed(double value, int decimals) {
  return std::isnan(value) ? "nan" : number_text(value, std::chars_format::fixed, decimals);
}

/// Formats a number as a rounded integer with thousands separators: "1,234,567".
[[nodiscard]] inline std::string grouped(double value) {
  std::string out = fixed(value, 0);
  if (!std::isfinite(value)) return out;
  const std::size_t first = out[0] == '-' ? 2 : 1;
  for (std::size_t at = out.size(); at > first + 2; at -= 3) out.insert(at - 3, 1, ',');
  return out;
}

}  // namespace spiraltorch
