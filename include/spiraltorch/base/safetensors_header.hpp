// The header of a safetensors file alone. Not part of the API: see `load_safetensors_header`.
#pragma once

#include <string>
#include <string_view>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/safetensors.hpp"

namespace spiraltorch::detail {

/// Checks what `read_safetensors` does, except for the checksum, and returns entries without bytes.
/// Only metadata that the header had no room for is verified, with the whole file.
[[nodiscard]] SPIRALTORCH_API SafetensorsFile read_safetensors_header(std::string_view op,
                                                                      const std::string& path);

}  // namespace spiraltorch::detail
