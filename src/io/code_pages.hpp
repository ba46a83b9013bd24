// Built-in tables of single-byte encodings, such as Latin-1 and Windows-1252.
#pragma once

#include <array>
#include <optional>
#include <string_view>

namespace spiraltorch::io {

/// The UTF-8 text of each byte; empty for an undefined byte.
using CodePage = std::array<std::string_view, 256>;

/// Looks up a code page by its lower-case name without '-', '_' and spaces.
[[nodiscard]] std::optional<CodePage> code_page(std::string_view name);

}  // namespace spiraltorch::io
