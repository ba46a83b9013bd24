// The conversion of signed indices for standard containers.
#pragma once

#include <cstddef>
#include <cstdint>

namespace spiraltorch {

/// A signed node or row number as an index into a standard container.
[[nodiscard]] constexpr std::size_t at(std::int64_t i) noexcept {
  return static_cast<std::size_t>(i);
}

}  // namespace spiraltorch
