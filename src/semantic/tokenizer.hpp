// The tokenizers of sentence encoders, and their tables of characters.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "semantic/model_folder.hpp"

namespace spiraltorch::semantic {

class Tokenizer {
 public:
  using Ids = std::vector<std::int64_t>;
  virtual ~Tokenizer() = default;

  /// At most `max_length` (>= 2) ids, of which the first and the last are special tokens.
  [[nodiscard]] virtual Ids tokenize(std::string_view text, std::size_t max_length) const = 0;
  [[nodiscard]] virtual std::int64_t largest_id() const = 0;
  [[nodiscard]] virtual std::uint64_t checksum() const = 0;
};

// `tokenizer` is the folder's tokenizer.json, or an empty object.
[[nodiscard]] std::unique_ptr<Tokenizer> read_wordpiece(const ModelFolder& folder,
                                                        const Json& tokenizer);
[[nodiscard]] std::unique_ptr<Tokenizer> read_unigram(const ModelFolder& folder,
                                                      const Json& tokenizer);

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
  CodeSet extenders, prefixes, breaks;  ///< Extend, Prepend and Control of grapheme clusters
  std::unordered_map<char32_t, std::u32string> decompositions;  ///< without their marks
};
[[nodiscard]] const Characters& characters();

}  // namespace spiraltorch::semantic
