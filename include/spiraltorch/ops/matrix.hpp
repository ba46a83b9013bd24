#pragma once

#include <span>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/list.hpp"
#include "spiraltorch/ops/axes.hpp"
#include "spiraltorch/tensor/tensor.hpp"

/// Matrix product, transposition, indexing, concatenation.
namespace spiraltorch::ops {

/// a·b with a, b transposed on demand; `shape_mismatch` unless inner sizes agree. O(r·k·c);
/// |error| ≤ k·2⁻²⁴·Σ|a||b| for inner length k. As in NumPy, axes before the last two broadcast,
/// and without a transposition a vector is a row on the left and a column on the right, whose axis
/// the result lacks.
[[nodiscard]] SPIRALTORCH_API Tensor matmul(const Tensor& a, const Tensor& b,
                                            bool transpose_a = false, bool transpose_b = false);
/// Rows become columns.
[[nodiscard]] SPIRALTORCH_API Tensor transpose(const Tensor& x);
/// The same elements, row by row, in another shape; one of the sizes may be −1 and follows then.
/// The result is a value: on the CPU it shares x's memory, but only until either is changed.
[[nodiscard]] SPIRALTORCH_API Tensor reshape(const Tensor& x, std::int64_t rows, std::int64_t cols);
/// Rows and columns selected as by Python's slices; an empty selection is `invalid_shape`.
[[nodiscard]] SPIRALTORCH_API Tensor slice(const Tensor& x, Slice rows, Slice cols);
/// The parts under each other (`Axis::rows`) or side by side (`Axis::cols`).
[[nodiscard]] SPIRALTORCH_API Tensor cat(List<Tensor> parts, Axis axis);
/// A copy with its own storage.
[[nodiscard]] SPIRALTORCH_API Tensor clone(const Tensor& x);
/// The same tensor if it is there already, else a copy.
[[nodiscard]] SPIRALTORCH_API Tensor to_device(const Tensor& x, DeviceId device);

/// Row i as a slice; `out_of_range` naming index and length. Negative i counts from the end.
[[nodiscard]] SPIRALTORCH_API Slice index_slice(std::string_view op, std::string_view axis,
                                                std::int64_t i, std::int64_t length);

}  // namespace spiraltorch::ops
