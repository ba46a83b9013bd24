// Slices index tensors, and converts between them and tensors of integers.
#pragma once

#include <string_view>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/exchange.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::ops {

/// Converts a tensor of integers, such as the node numbers in a batch, to indices on the same
/// device. Throws `InvalidArgument` if an element is not an integer or exceeds 2²⁴, beyond which
/// float32 skips integers.
[[nodiscard]] SPIRALTORCH_API IndexTensor to_indices(const Tensor& x);

/// Copies an array of integers, as int32 if all of them fit. Throws `DTypeError` if its elements
/// are not integers, and `InvalidArgument` if one exceeds int64.
[[nodiscard]] SPIRALTORCH_API IndexTensor to_indices(const ArrayView& array,
                                                     DeviceId device = default_device());

/// Returns the indices as float32, on the same device. Throws `InvalidArgument` if the magnitude of
/// an index exceeds 2²⁴.
[[nodiscard]] SPIRALTORCH_API Tensor to_tensor(const IndexTensor& x);

/// Returns a copy of the rows and columns that Python's slices would select.
[[nodiscard]] SPIRALTORCH_API IndexTensor slice_indices(const IndexTensor& x, Slice rows,
                                                        Slice cols);

/// Returns a copy of the given rows, in time proportional to their number on the CPU. Negative
/// indices count from the end. Throws `OutOfRange` if x has no such row.
[[nodiscard]] SPIRALTORCH_API IndexTensor select_index_rows(const IndexTensor& x,
                                                            const IndexTensor& rows);

}  // namespace spiraltorch::ops

namespace spiraltorch::detail {

/// Converts as `ops::to_indices` does, to `device`. Errors name `op`.
[[nodiscard]] IndexTensor integers_of(std::string_view op, const Tensor& x, DeviceId device);

}  // namespace spiraltorch::detail
