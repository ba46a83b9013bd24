// Safetensors files of several tensors, such as published weights.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch {

/// Reads the tensors whose names begin with `prefix`, and returns them by the rest of their names,
/// on the default device. Floating-point numbers of 8 to 64 bits, integers and Booleans are rounded
/// to float32, with a warning if that changes an integer. The last axis gives the
/// columns, and all others together the rows. It needs little more memory than the result.
///
/// Throws `IoError` or `FormatError` if the file cannot be read, and `InvalidArgument` if no name
/// begins with `prefix`.
[[nodiscard]] SPIRALTORCH_API std::map<std::string, Tensor> load_safetensors(
    const std::string& path, std::string_view prefix = {});

/// Writes the tensors as float32 matrices, atomically and with a checksum, beside the texts of
/// `metadata`. Throws `IoError`.
SPIRALTORCH_API void save_safetensors(const std::map<std::string, Tensor>& tensors,
                                      const std::string& path,
                                      const std::map<std::string, std::string>& metadata = {});

/// The axes of tensors in a file, by their names.
using SafetensorsShapes = std::map<std::string, std::vector<std::int64_t>>;

/// `save_safetensors` that stores some tensors with other axes, such as a bias with one. The first
/// axes of a shape must multiply to the tensor's rows, and the others to its columns; otherwise it
/// throws `InvalidArgument` (`shape_mismatch`). Warns of a shape without a tensor.
SPIRALTORCH_API void save_safetensors_with_shapes(
    const std::map<std::string, Tensor>& tensors, const std::string& path,
    const SafetensorsShapes& shapes, const std::map<std::string, std::string>& metadata = {});

/// What a safetensors file says about its tensors.
struct SPIRALTORCH_API SafetensorsHeader {
  SafetensorsShapes shapes{};
  std::map<std::string, std::string> dtypes{};  ///< as the format spells them, such as "BF16"
  std::map<std::string, std::string> metadata{};

  [[nodiscard]] std::string repr() const;
};

/// Reads a file's header, and converts no tensor. Throws `IoError` or `FormatError`.
[[nodiscard]] SPIRALTORCH_API SafetensorsHeader load_safetensors_header(const std::string& path);

}  // namespace spiraltorch
