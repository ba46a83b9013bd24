// Helpers for the callers of `column_loops`.
#pragma once

#include <algorithm>
#include <cstdint>

#include "spiraltorch/runtime/parallel.hpp"
#include "spiraltorch/tensor/tensor.hpp"
#include "train/default_step/column_loops.hpp"

namespace spiraltorch::zspace {

/// Returns the address of a CPU tensor's elements.
[[nodiscard]] inline float* elements_of(const Tensor& x) {
  return static_cast<float*>(x.buffer()->native());
}

/// Calls `body` with ranges that cover all columns, on several threads if the matrix is large.
template <class Body>
void for_column_ranges(Shape shape, const Body& body) {
  constexpr std::int64_t kLine = 16;  // the floats in a cache line, which threads must not share
  constexpr std::int64_t kLeastElements = std::int64_t{1} << 17;
  const std::int64_t grain = std::max<std::int64_t>(kLeastElements / (kLine * shape.rows), 1);
  parallel_for((shape.cols + kLine - 1) / kLine, grain, [&](std::int64_t begin, std::int64_t end) {
    body(ColumnRange{shape.rows, shape.cols, begin * kLine, std::min(end * kLine, shape.cols)});
  });
}

}  // namespace spiraltorch::zspace
