// Quoting for the commands that messages suggest.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace spiraltorch {

/// A word, quoted for a shell if necessary.
[[nodiscard]] inline std::string shell_word(const std::string& word) {
  const bool is_plain = std::all_of(word.begin(), word.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           std::string_view("-_./,:=@%+").find(c) != std::string_view::npos ||
           static_cast<unsigned char>(c) >= 0x80;
  });
  if (is_plain && !word.empty()) return word;
  std::string out = "'";
  for (const char c : word) out += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return out + "'";
}

/// Quotes a path for a shell if necessary, and keeps it from being parsed as an option.
[[nodiscard]] inline std::string path_word(const std::string& path) {
  return shell_word(path.size() > 1 && path[0] == '-' ? "./" + path : path);
}

}  // namespace spiraltorch
