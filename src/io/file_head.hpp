#pragma once

// Detects a file's kind from its first bytes.

#include <string>
#include <string_view>

namespace spiraltorch::io {

/// The start of a regular file; empty for anything else.
[[nodiscard]] std::string first_bytes(const std::string& path);
[[nodiscard]] bool is_safetensors(const std::string& path);
/// Whether it is safetensors in any version of the format "spiraltorch.`name`".
[[nodiscard]] bool has_format(const std::string& path, std::string_view name);

}  // namespace spiraltorch::io
