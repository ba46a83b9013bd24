// Gives tensors other sizes without moving their elements. Not part of the API.
//
// Kernels and backward functions see matrices. An operation on more axes therefore views its
// operands as matrices, and relabels its result.
//
// Where C++ expects a sample in each row, such as a batch's classes, a vector is a *flat column*:
// an (n,1) matrix that becomes a vector when it reaches Python. Copies and selections of its rows
// are flat columns too.
#pragma once

#include <cstdint>
#include <utility>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "spiraltorch/tensor/mask.hpp"

namespace spiraltorch::detail {

/// Returns the same elements with sizes of the same product. No other handle changes. The result
/// shares their memory, unless x is tracked and has other handles.
[[nodiscard]] SPIRALTORCH_API Tensor relabelled(Tensor x, const Sizes& sizes);
[[nodiscard]] SPIRALTORCH_API IndexTensor relabelled(IndexTensor x, const Sizes& sizes);
[[nodiscard]] SPIRALTORCH_API Mask relabelled(Mask x, const Sizes& sizes);

/// The same, but it always shares the memory. So the result is only for use as an operand.
[[nodiscard]] SPIRALTORCH_API Tensor viewed(const Tensor& x, const Sizes& sizes);
template <class T>
  requires(!std::derived_from<T, Tensor>)
[[nodiscard]] T viewed(const T& x, const Sizes& sizes) {
  return relabelled(x, sizes);
}
template <class T>
[[nodiscard]] auto viewed(const T& x, Shape matrix) {
  return viewed(x, Sizes(matrix));
}
/// Returns x as the matrix that kernels see, for use as an operand.
template <class T>
[[nodiscard]] auto folded(const T& x) {
  return viewed(x, x.shape());
}
/// Gives a result, which has a row for each row of `folded(x)`, the leading axes of x.
template <class T>
[[nodiscard]] T unfolded(T rows, const Sizes& of_x) {
  const bool is_number = of_x.ndim() == 0 && rows.cols() == 1;
  const Sizes sizes = is_number ? of_x : of_x.with_last(rows.cols());
  return relabelled(std::move(rows), sizes);
}

/// Tells the graph that a recorded result gets another shape, if no operation has used it yet.
/// Returns whether it did.
[[nodiscard]] bool relabel_result(const Tensor& result);

[[nodiscard]] inline bool is_flat_column(const Tensor& x) noexcept {
  return x.impl()->is_flat_column;
}
[[nodiscard]] SPIRALTORCH_API bool is_flat_column(const IndexTensor& x) noexcept;
[[nodiscard]] SPIRALTORCH_API bool is_flat_column(const Mask& x) noexcept;

/// Returns all elements as a flat column.
[[nodiscard]] SPIRALTORCH_API Tensor flat_column(Tensor x);
[[nodiscard]] SPIRALTORCH_API IndexTensor flat_column(IndexTensor x);
[[nodiscard]] SPIRALTORCH_API Mask flat_column(Mask x);

/// Makes new rows a flat column if they were taken from one.
[[nodiscard]] inline Tensor flat_like(Tensor rows, const Tensor& source) noexcept {
  if (is_flat_column(source) && rows.ndim() == 2 && rows.cols() == 1) {
    rows.impl()->is_flat_column = true;
  }
  return rows;
}

/// Returns the sizes that Python sees.
template <class T>
[[nodiscard]] Sizes sizes_of(const T& x) {
  return is_flat_column(x) ? Sizes{x.size()} : x.sizes();
}
template <class T>
[[nodiscard]] int ndim_of(const T& x) noexcept {
  return is_flat_column(x) ? 1 : x.ndim();
}

/// Returns a flat column as a vector, and anything else as it is.
template <class T>
[[nodiscard]] T as_vector(T x) {
  if (!is_flat_column(x)) return x;
  const Sizes sizes{x.size()};
  return relabelled(std::move(x), sizes);
}
/// Returns a vector as a flat column, and anything else as it is.
template <class T>
[[nodiscard]] T as_samples(T x) {
  return x.ndim() == 1 ? flat_column(std::move(x)) : x;
}
/// Returns a number or a vector as a matrix of one row, and anything else as it is.
template <class T>
[[nodiscard]] T as_rows(T x) {
  if (ndim_of(x) >= 2) return x;
  const Sizes sizes{1, x.size()};
  return relabelled(std::move(x), sizes);
}

/// Returns one element as a number for 0, and a row or a column as a vector for 1. For 2, it
/// returns the matrix that kernels see.
template <class T>
[[nodiscard]] T with_ndim(T x, int ndim) {
  const Sizes sizes = ndim == 0 ? Sizes() : ndim == 1 ? Sizes{x.size()} : Sizes(x.shape());
  return relabelled(std::move(x), sizes);
}
/// Returns a result with the sizes of x, whose elements it has one for one.
template <class T, class Like>
[[nodiscard]] T like(T result, const Like& x) {
  return is_flat_column(x) ? flat_column(std::move(result))
                           : relabelled(std::move(result), x.sizes());
}

/// Returns a mask as 1 and 0, on the device that computed it.
[[nodiscard]] SPIRALTORCH_API Tensor flags_of(const Mask& mask);

}  // namespace spiraltorch::detail
