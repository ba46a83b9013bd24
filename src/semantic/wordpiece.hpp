#pragma once

// BERT's tokenizer (Devlin et al. 2019): normalisation, words, then the longest known pieces.

#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "semantic/model_folder.hpp"

namespace spiraltorch::semantic {

class WordPiece {
 public:
  explicit WordPiece(const ModelFolder& folder);

  /// At most `max_length` (>= 2) ids, from [CLS] to [SEP].
  [[nodiscard]] std::vector<std::int64_t> tokenize(std::string_view text,
                                                   std::size_t max_length) const;
  [[nodiscard]] std::int64_t largest_id() const;
  [[nodiscard]] std::uint64_t checksum() const;

 private:
  using Ids = std::vector<std::int64_t>;
  void read_vocabulary(const ModelFolder& folder, const Json& tokenizer);
  [[nodiscard]] std::u32string normalized(std::u32string_view text) const;
  void add_words(std::u32string_view text, std::size_t limit, Ids& ids) const;
  void add_pieces(std::u32string_view word, Ids& ids) const;

  std::unordered_map<std::u32string, std::int64_t> vocabulary_;
  std::vector<std::u32string> special_;  // special tokens, which are matched literally
  std::int64_t first_ = 0, last_ = 0, unknown_ = 0;
  bool lowercase_ = true, strip_accents_ = true, split_ideographs_ = true;
};

}  // namespace spiraltorch::semantic
