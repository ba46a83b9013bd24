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

}  // namespace spiraltorch::io
