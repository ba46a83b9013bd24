// The WGSL tokenizer of the translator.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace spiraltorch::rtc {

/// A word, number or punctuation mark of WGSL. The last token of a text is empty.
struct Token {
  enum class Kind { end, word, number, sign } kind = Kind::end;
  std::string_view text;
};

/// Tokens of a text that outlives them; comments are left out. `>` and `<` stand alone, so that
/// lists of types can end: shifts and comparisons are two tokens without a space between them.
[[nodiscard]] std::vector<Token> tokens_of(std::string_view wgsl);

}  // namespace spiraltorch::rtc
