// Splitting of texts at separators.
#pragma once

#include <algorithm>
#include <string_view>
#include <vector>

namespace spiraltorch::io {

/// Removes the first part of a text and the separator after it, and returns that part. Each of
/// `separators` is one character that ends a part.
inline std::string_view take_until(std::string_view& rest, std::string_view separators) {
  const std::string_view part = rest.substr(0, rest.find_first_of(separators));
  rest.remove_prefix(std::min(part.size() + 1, rest.size()));
  return part;
}

/// Splits a text at a separator, which must not be empty. Empty parts are included.
[[nodiscard]] inline std::vector<std::string_view> split(std::string_view text,
                                                         std::string_view at) {
  std::vector<std::string_view> out;
  for (std::size_t begin = 0; begin <= text.size(); begin += out.back().size() + at.size()) {
    out.push_back(text.substr(begin, text.find(at, begin) - begin));
  }
  return out;
}

}  // namespace spiraltorch::io
