#pragma once

#include <cstdint>
#include <string_view>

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

/// The elements where both ranges meet, not recorded.
[[nodiscard]] Tensor select(const Tensor& x, const Range& rows, const Range& cols);

/// Writes x, whose sides of length 1 repeat, there.
void put(const Tensor& x, const Tensor& to, const Range& rows, const Range& cols);

/// Returns the shape of `size` elements with these sides, of which one may be -1.
[[nodiscard]] Shape inferred_shape(std::int64_t size, Shape sides);

}  // namespace spiraltorch::ops
