#pragma once

#include <cstdint>
#include <string_view>

#include "spiraltorch/tensor/region.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::ops {

/// A slice resolved against an axis: element i of it is start + i·step.
struct Range {
  std::int64_t start;
  std::int64_t step;
  std::int64_t length;
};

/// Python's slice rules; a step of 0 is `invalid_value`.
[[nodiscard]] Range resolve(std::string_view op, const Slice& slice, std::int64_t length);

/// The elements of a matrix where two slices meet.
[[nodiscard]] detail::Region block_of(std::string_view op, const Sizes& sizes, Slice rows,
                                      Slice cols);

}  // namespace spiraltorch::ops
