#pragma once

// Trimming and joining of strings.

#include <string>
#include <string_view>
#include <vector>

namespace spiraltorch {

inline constexpr std::string_view kWhiteSpace = " \t\n\r\f\v";

/// The text without any of `characters` at either end.
[[nodiscard]] inline std::string_view strip(std::string_view text,
                                            std::string_view characters = kWhiteSpace) noexcept {
  const std::size_t first = text.find_first_not_of(characters);
  if (first == std::string_view::npos) return {};
  return text.substr(first, text.find_last_not_of(characters) + 1 - first);
}

[[nodiscard]] inline std::string join(const std::vector<std::string>& parts,
                                      std::string_view separator) {
  std::string out;
  for (const std::string& part : parts) out.append(&part == parts.data() ? "" : separator) += part;
  return out;
}

}  // namespace spiraltorch
