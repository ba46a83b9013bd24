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

/// Reads the tensors whose names begin with `prefix` onto the default device, and returns them by
/// their names without the prefix. Floating-point numbers of 8 to 64 bits, integers and Booleans
/// are rounded to float32, with a warning if that changes an integer. They keep their axes, of
/// which they may have six. It needs little more memory than the result.
///
/// Throws `IoError` or `FormatError` if the file cannot be read, and `InvalidArgument` if no name
/// begins with `prefix`.
[[nodiscard]] SPIRALTORCH_API std::map<std::string, Tensor> load_safetensors(
    const std::string& path, std::string_view prefix = {});

/// Writes the tensors as float32, together with `metadata` and a checksum. The write is
/// atomic. Throws `IoError` if the file cannot be written.
SPIRALTORCH_API void save_safetensors(const std::map<std::string, Tensor>& tensors,
                                      const std::string& path,
                                      const std::map<std::string, std::string>& metadata = {});

/// The shapes of the tensors in a file, by name.
using SafetensorsShapes = std::map<std::string, std::vector<std::int64_t>>;

/// Saves as `save_safetensors` does, but stores some tensors with other shapes, such as a bias with
/// one axis. The leading axes of a shape must multiply to the tensor's rows, and the others to its
/// columns; otherwise it throws `InvalidArgument` (`shape_mismatch`). A shape without a tensor
/// gives a warning.
SPIRALTORCH_API void save_safetensors_with_shapes(
    const std::map<std::string, Tensor>& tensors, const std::string& path,
    const SafetensorsShapes& shapes, const std::map<std::string, std::string>& metadata = {});

/// The description of the tensors in a safetensors file.
struct SPIRALTORCH_API SafetensorsHeader {
  SafetensorsShapes shapes{};
  std::map<std::string, std::string> dtypes{};  ///< as the format spells them, such as "BF16"
  std::map<std::string, std::string> metadata{};

  [[nodiscard]] std::string repr() const;
};

/// Reads a file's header, and converts no tensor. Throws `IoError` if the file cannot be read, and
/// `FormatError` if it is malformed.
[[nodiscard]] SPIRALTORCH_API SafetensorsHeader load_safetensors_header(const std::string& path);

}  // namespace spiraltorch
