#pragma once

// What the WordPiece and Unigram tokenizers share.

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "semantic/model_folder.hpp"

namespace spiraltorch::semantic {

/// A set of code points, as the sorted points at which membership changes.
struct CodeSet {
  std::vector<std::uint32_t> boundaries;
  [[nodiscard]] bool contains(char32_t code) const {
    return (std::ranges::upper_bound(boundaries, code) - boundaries.begin()) % 2 == 1;
  }
};

/// Written by tools/make_bert_characters.py.
struct Characters {
  CodeSet controls, ideographs, marks, punctuation;
  CodeSet extenders, prefixes, breaks;  ///< grapheme cluster classes Extend, Prepend, Control
  std::unordered_map<char32_t, std::u32string> decompositions;  ///< without combining marks
};

[[nodiscard]] const Characters& characters();

/// `json` is the folder's tokenizer.json, which WordPiece may lack.
[[nodiscard]] std::unique_ptr<Tokenizer> read_wordpiece(const ModelFolder& folder,
                                                        const Json& json);
[[nodiscard]] std::unique_ptr<Tokenizer> read_unigram(const ModelFolder& folder, const Json& json);

}  // namespace spiraltorch::semantic
