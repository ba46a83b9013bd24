// Recognises UTF-8 that a program took for windows-1252, as "SÃ¤gen" stands for "Sägen".
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace spiraltorch::io {

/// The original of a text that was plainly decoded twice, or nothing.
[[nodiscard]] std::optional<std::string> repaired_mojibake(std::string_view text);

}  // namespace spiraltorch::io
