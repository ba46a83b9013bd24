// Safetensors files of several tensors, such as published weights.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch {

/// Reads the tensors whose names begin with `prefix`, and returns them by the rest of their names,
/// on the default device. Numbers of any real type are rounded to float32. The last axis gives the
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

}  // namespace spiraltorch
