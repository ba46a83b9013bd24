// Canonical composition (Unicode NFC) of letters and combining marks, for the scripts in current
// use and for Hangul. Names that differ only in this respect mean the same node.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace spiraltorch {

/// Whether a text has marks that `composed` may join with the letter before them.
[[nodiscard]] bool may_compose(std::string_view text) noexcept;

/// Composes the letters and combining marks of UTF-8 text, as Unicode NFC does. macOS writes é as e
/// plus a mark, and most other systems as one character.
[[nodiscard]] std::string composed(std::string_view text);

/// A Latin or Greek letter without its accents or stroke: e for é, l for ł. Other code points are
/// unchanged.
[[nodiscard]] std::uint32_t base_letter(std::uint32_t code);

}  // namespace spiraltorch
