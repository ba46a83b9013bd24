// Prints a tensor's elements as nested lists.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "spiraltorch/tensor/sizes.hpp"

namespace spiraltorch::detail {

/// An axis that is longer than `whole` shows only so many positions at both `ends`.
struct ShownPositions {
  std::int64_t whole = 8;
  std::int64_t ends = 3;
};

/// Returns "[[…], …]". `print` takes an element's row-major position.
[[nodiscard]] std::string nested_text(const Sizes& sizes, ShownPositions shown,
                                      const std::function<std::string(std::int64_t)>& print);

}  // namespace spiraltorch::detail
