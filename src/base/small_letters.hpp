// ASCII lowercasing.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace spiraltorch {

/// The lowercase form of an ASCII letter, whatever the locale; other bytes are unchanged.
[[nodiscard]] constexpr char small_letter(char c) noexcept {
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
}

[[nodiscard]] inline std::string small_letters(std::string_view text) {
  std::string out(text);
  std::transform(out.begin(), out.end(), out.begin(), small_letter);
  return out;
}

}  // namespace spiraltorch
