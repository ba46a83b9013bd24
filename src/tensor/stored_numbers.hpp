// Converting the entries of a safetensors file to tensors.
#pragma once

#include <string_view>

#include "base/safetensors_reader.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {

/// Returns a function that converts the pieces of an entry of real numbers into the tensor's
/// elements, one after the other. The entry has as many numbers as the tensor.
[[nodiscard]] SafetensorsReader::Take filler_of(const Tensor& tensor, std::string_view dtype);

}  // namespace spiraltorch::detail
