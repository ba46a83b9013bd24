// Vectors and single numbers, which only Python makes. Not part of the API.
//
// Operations see every tensor as a matrix: a vector as one row, and a number as (1,1). Their
// results are matrices, to which the bindings give their dimensions.
//
// Where C++ expects a sample in each row, a vector is a *flat column*: an (n,1) matrix that becomes
// a vector again when it reaches Python. Copies and selections of its rows are flat columns too.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "spiraltorch/tensor/mask.hpp"

namespace spiraltorch::detail {

/// Stands in place of a number of dimensions.
inline constexpr int kFlatColumn = 3;

struct IndexAccess {
  [[nodiscard]] static int ndim(const IndexTensor& x) noexcept { return x.ndim_; }
  static void relabel(IndexTensor& x, Shape shape, int ndim) noexcept {
    x.shape_ = shape;
    x.ndim_ = static_cast<std::uint8_t>(ndim);
  }
};

/// Returns 0, 1, 2 or `kFlatColumn`.
[[nodiscard]] inline int stored_ndim(const Tensor& x) noexcept { return x.impl()->ndim; }
[[nodiscard]] inline int stored_ndim(const IndexTensor& x) noexcept { return IndexAccess::ndim(x); }
[[nodiscard]] SPIRALTORCH_API int stored_ndim(const Mask& x) noexcept;

template <class T>
[[nodiscard]] bool is_flat_column(const T& x) noexcept {
  return stored_ndim(x) == kFlatColumn && x.cols() == 1;
}

/// Returns the number of dimensions that Python sees.
template <class T>
[[nodiscard]] int ndim_of(const T& x) noexcept {
  return stored_ndim(x) != kFlatColumn ? stored_ndim(x) : x.cols() == 1 ? 1 : 2;
}

/// Returns the lengths of the axes, as a file stores them.
[[nodiscard]] inline std::vector<std::int64_t> stored_axes(const Tensor& x) {
  if (stored_ndim(x) >= 2) return {x.rows(), x.cols()};
  return std::vector<std::int64_t>(static_cast<std::size_t>(stored_ndim(x)), x.size());
}

/// Returns the same elements in a shape of the same size. No other handle changes. The result
/// shares their memory, unless x is tracked and has other handles.
[[nodiscard]] SPIRALTORCH_API Tensor relabelled(Tensor x, Shape shape, int ndim);
[[nodiscard]] SPIRALTORCH_API Mask relabelled(Mask x, Shape shape, int ndim);
[[nodiscard]] inline IndexTensor relabelled(IndexTensor x, Shape shape, int ndim) noexcept {
  IndexAccess::relabel(x, shape, ndim);
  return x;
}

/// Changes the shape of a recorded result, if no operation has used it yet. Returns whether it did.
[[nodiscard]] bool relabel_result(const Tensor& result, Shape shape);

/// Returns a result of one element, one row or one column as a number, a vector or a flat column.
/// For 2, it is the matrix that C++ sees.
template <class T>
[[nodiscard]] T with_ndim(T x, int ndim) {
  if (stored_ndim(x) == ndim) return x;
  const Shape shape = ndim == 2 ? x.shape() : ndim < 2 ? Shape{1, x.size()} : Shape{x.size(), 1};
  return relabelled(std::move(x), shape, ndim);
}

/// Returns a result with the dimensions of x, whose shape it has.
template <class T, class Like>
[[nodiscard]] T like(T result, const Like& x) {
  return with_ndim(std::move(result), stored_ndim(x));
}

/// Returns a vector as a matrix of one row, and a matrix as it is.
template <class T>
[[nodiscard]] T as_rows(T x) {
  return with_ndim(is_flat_column(x) ? with_ndim(std::move(x), 1) : std::move(x), 2);
}

/// Returns a vector as a flat column, and anything else as it is.
template <class T>
[[nodiscard]] T as_samples(T x) {
  return stored_ndim(x) == 1 ? with_ndim(std::move(x), kFlatColumn) : std::move(x);
}

/// Makes new rows a flat column if they were taken from one.
[[nodiscard]] inline Tensor flat_like(Tensor rows, const Tensor& source) noexcept {
  if (is_flat_column(source) && rows.cols() == 1) rows.impl()->ndim = kFlatColumn;
  return rows;
}

/// Reshapes as `Tensor::reshape` does, to a result that no later change of x reaches.
[[nodiscard]] SPIRALTORCH_API Tensor reshaped_copy(const Tensor& x, Shape sides, int ndim);
[[nodiscard]] SPIRALTORCH_API IndexTensor reshaped_copy(const IndexTensor& x, Shape sides,
                                                        int ndim);
[[nodiscard]] SPIRALTORCH_API Mask reshaped_copy(const Mask& x, Shape sides, int ndim);

/// Returns a mask as 1 and 0, on the device that computed it.
[[nodiscard]] SPIRALTORCH_API Tensor flags_of(const Mask& mask);
/// Returns a mask repeated to its common shape with another.
[[nodiscard]] SPIRALTORCH_API Mask broadcast_beside(const Mask& mask, const Mask& other);

/// Implement `Tensor::load` and `load_safetensors`, with the dimensions that the file has.
[[nodiscard]] SPIRALTORCH_API Tensor load_with_dimensions(const std::string& path);
[[nodiscard]] SPIRALTORCH_API std::map<std::string, Tensor> load_all_with_dimensions(
    const std::string& path, std::string_view prefix);

}  // namespace spiraltorch::detail
