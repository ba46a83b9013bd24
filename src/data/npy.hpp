// Reads parts of a .npy file.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::data {

/// A matrix whose elements are read when they are needed.
struct ElementSource {
  Shape shape;
  /// Returns a row of `width` consecutive elements for each start, if the matrix is one row or
  /// column.
  std::function<Tensor(std::span<const std::int64_t> starts, std::int64_t width)> read;
  bool is_file = false;
};

[[nodiscard]] ElementSource npy_elements(const char* op, const std::string& path);
/// Opens a headerless file of little-endian integers for reading on demand. `dtype` is a NumPy type
/// name.
[[nodiscard]] ElementSource raw_integers(const char* op, const std::string& path,
                                         std::string_view dtype);

}  // namespace spiraltorch::data
