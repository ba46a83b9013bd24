// Arranges the functions of a translated kernel to keep its compile time short.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace spiraltorch::rtc {

// The WGSL tokenizer of the translator.

/// A word, number or punctuation mark of WGSL. The last token of a text is empty.
struct Token {
  enum class Kind { end, word, number, sign } kind = Kind::end;
  std::string_view text;
};

/// Splits WGSL into tokens, dropping comments. The text must outlive the tokens. `>` and `<` are
/// always single tokens, so that type lists can close; a shift or comparison is two adjacent
/// tokens.
[[nodiscard]] std::vector<Token> tokens_of(std::string_view wgsl);

/// A function of a kernel in CUDA C++.
struct Function {
  std::string name;
  std::string head;           ///< return type, name and parameters
  std::string body;           ///< with its braces
  std::set<std::string> own;  ///< the names of its parameters and local variables
};

struct Arrangement {
  std::string free;     ///< free functions, before the kernel's class
  std::string members;  ///< member functions of that class
};

/// Turns functions that use no member of the kernel's class, directly or indirectly, into free
/// functions. Free functions of over `large` words that are called more than once are not inlined,
/// which saves seconds of compile time.
[[nodiscard]] Arrangement arranged(const std::vector<Function>& functions,
                                   const std::set<std::string>& members, std::size_t large);

}  // namespace spiraltorch::rtc
