// Converting the entries of a safetensors file to tensors.
#pragma once

#include <string_view>

#include "base/safetensors_reader.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {

/// Returns a function that converts successive chunks of a real-valued entry into the tensor's
/// elements. The entry has as many numbers as the tensor.
[[nodiscard]] SafetensorsReader::Take filler_of(const Tensor& tensor, std::string_view dtype);

}  // namespace spiraltorch::detail
