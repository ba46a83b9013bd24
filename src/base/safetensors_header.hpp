// Reading only the header of a safetensors file. Not part of the API: see
// `load_safetensors_header`.
#pragma once

#include <string>
#include <string_view>

#include "base/safetensors.hpp"
#include "spiraltorch/base/api.hpp"

namespace spiraltorch::detail {

/// Validates a file as `read_safetensors` does, except for the checksum, and returns the entries
/// without their bytes. The whole file is verified only if it has metadata that did not fit in the
/// header.
[[nodiscard]] SPIRALTORCH_API SafetensorsFile read_safetensors_header(std::string_view op,
                                                                      const std::string& path);

}  // namespace spiraltorch::detail
