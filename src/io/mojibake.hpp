// Detects UTF-8 that was wrongly decoded as windows-1252, such as "SÃ¤gen" for "Sägen".
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace spiraltorch::io {

/// Returns the original of a text that was clearly decoded twice, or nullopt for other text.
[[nodiscard]] std::optional<std::string> repaired_mojibake(std::string_view text);

}  // namespace spiraltorch::io
