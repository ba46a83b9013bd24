// Computations on indices that stay on their device, in addition to ops/indices.hpp.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "runtime/calls/pointwise.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "tensor/index_ranges.hpp"

namespace spiraltorch::detail {

/// Returns a copy of the elements as one row.
[[nodiscard]] IndexTensor flattened(const IndexTensor& x);

/// Returns i·row_step + j·col_step + index(i, j)·index_step as one row. The caller has made sure
/// that all results lie in [0, count).
[[nodiscard]] IndexTensor flat_positions(const IndexTensor& index, const FlatPositionsCall& steps,
                                         std::int64_t count);

/// Throws `out_of_range` unless all elements lie in [0, count).
void check_row_numbers(std::string_view op, const IndexTensor& rows, std::int64_t count);

/// Converts float32 or int32 elements to int32, and calls `explain` if one is not an integer in
/// [0, count). The rules of `check_if_non_finite` apply, and 0 stands in for such an element. The
/// operand must not be empty, and `count` must be positive.
[[nodiscard]] IndexTensor checked_row_numbers(const KernelOperand& x, std::int64_t count,
                                              std::function<void()> explain);

}  // namespace spiraltorch::detail
