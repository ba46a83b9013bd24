// Kernels of int32 elements, in one version per instruction set.
#pragma once

#include <cstdint>
#include <span>
#include <utility>

namespace spiraltorch::cpu {

struct IntegerTable {
  /// Returns the least and the greatest of at least one value.
  std::pair<std::int32_t, std::int32_t> (*bounds)(std::span<const std::int32_t> values);
};

[[nodiscard]] const IntegerTable& integer_table();

}  // namespace spiraltorch::cpu
