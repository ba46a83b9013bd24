// Unicode's normalisation form C (NFC). Names that differ only in this respect mean the same node.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace spiraltorch {

/// A quick test that is true for every text that `composed` changes, and false for most others.
[[nodiscard]] bool may_compose(std::string_view text);

/// Returns the NFC of a text, or the text itself if it is not valid UTF-8. macOS writes é as e plus
/// a mark, and most other systems as one character.
[[nodiscard]] std::string composed(std::string_view text);

/// A Latin or Greek letter without its accents or stroke: e for é, l for ł. Other code points are
/// unchanged.
[[nodiscard]] std::uint32_t base_letter(std::uint32_t code);

}  // namespace spiraltorch
