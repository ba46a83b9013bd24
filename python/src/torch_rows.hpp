// Reads the memory of a PyTorch tensor as rows, for the kernels of the CPU and of a GPU.
#pragma once

#include <cstdint>

#include "bind.hpp"

// Cached attribute names, because a lookup by a new string is slower than the read. They are never
// released.
struct TorchNames {
  nb::handle data_ptr = PyUnicode_InternFromString("data_ptr");
  nb::handle dtype = PyUnicode_InternFromString("dtype");
  nb::handle shape = PyUnicode_InternFromString("shape");
  nb::handle stride = PyUnicode_InternFromString("stride");
  nb::handle is_contiguous = PyUnicode_InternFromString("is_contiguous");
  nb::handle contiguous = PyUnicode_InternFromString("contiguous");
};

inline const TorchNames& torch_names() {
  static const TorchNames all;
  return all;
}

inline std::uintptr_t torch_address(nb::handle tensor) {
  return nb::cast<std::uintptr_t>(tensor.attr(torch_names().data_ptr)());
}

// The last axis holds the columns, and a tensor without axes has one row and one column.
struct TorchRows {
  std::int64_t rows = 1;
  std::int64_t cols = 1;
  std::int64_t stride = 1;
  bool is_matrix = true;  // whether the rows are contiguous and evenly spaced
};

inline TorchRows torch_rows(nb::handle tensor) {
  const auto shape = nb::borrow<nb::tuple>(tensor.attr(torch_names().shape));
  if (shape.size() == 0) {
    return {};
  }
  const auto strides = nb::borrow<nb::tuple>(tensor.attr(torch_names().stride)());
  const std::size_t last = shape.size() - 1;
  const auto cols = nb::cast<std::int64_t>(shape[last]);

  // The leading axes can be flattened if each stride spans the whole of the next axis.
  TorchRows found{1, cols, cols, cols == 1 || nb::cast<std::int64_t>(strides[last]) == 1};
  for (std::size_t axis = last; axis-- > 0;) {
    const auto size = nb::cast<std::int64_t>(shape[axis]);
    if (size != 1) {
      const auto stride = nb::cast<std::int64_t>(strides[axis]);
      found.stride = found.rows == 1 ? stride : found.stride;
      found.is_matrix = found.is_matrix && stride == found.rows * found.stride;
      found.rows *= size;
    }
  }
  return found;
}
