// Slices index tensors, and converts between them and tensors of integers.
#pragma once

#include <string_view>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/exchange.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::ops {

/// Returns the integers of a tensor, such as the node numbers in a batch, on its device. Throws
/// `InvalidArgument` if an element is no integer or exceeds 2²⁴, beyond which float32 skips
/// integers.
[[nodiscard]] SPIRALTORCH_API IndexTensor to_indices(const Tensor& x);

/// Copies an array of integers, to int32 if all of them fit it. Throws `DTypeError` if its elements
/// are no integers, and `InvalidArgument` if one exceeds int64.
[[nodiscard]] SPIRALTORCH_API IndexTensor to_indices(const ArrayView& array,
                                                     DeviceId device = default_device());

/// Returns the indices as float32, on their device. Throws `InvalidArgument` if one's magnitude
/// exceeds 2²⁴.
[[nodiscard]] SPIRALTORCH_API Tensor to_tensor(const IndexTensor& x);

/// Returns a copy of the rows and columns that Python's slices would select.
[[nodiscard]] SPIRALTORCH_API IndexTensor slice_indices(const IndexTensor& x, Slice rows,
                                                        Slice cols);

/// Returns a copy of these rows, in time proportional to their number on the CPU. Negative ones
/// count from the end. Throws `OutOfRange` for a row that x lacks.
[[nodiscard]] SPIRALTORCH_API IndexTensor select_index_rows(const IndexTensor& x,
                                                            const IndexTensor& rows);

}  // namespace spiraltorch::ops

namespace spiraltorch::detail {

/// Converts as `ops::to_indices` does, to `device`. Errors name `op`.
[[nodiscard]] IndexTensor integers_of(std::string_view op, const Tensor& x, DeviceId device);

}  // namespace spiraltorch::detail
