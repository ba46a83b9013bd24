#pragma once

// The index behind `Hierarchy::find`.

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/index.hpp"

namespace spiraltorch {

/// Ranks of matches, where lower is better: the whole text, its first words, and the start of any
/// word. Matches with typos come next, and matches inside a word last.
inline constexpr int kSameText = 0, kFirstWords = 1, kWordStart = 2, kInsideWord = 100;

/// Selects the texts that may match a query, so that only those need to be ranked.
class WordIndex {
 public:
  /// A label or a synonym. The order of entries breaks ties between equal ranks.
  struct Entry {
    std::size_t length;  ///< the length before normalisation
    std::int32_t node;
    std::string text;
  };
  /// Lower bounds of ranks, each with the number of an entry. An entry may occur several times.
  using Bounds = std::vector<std::pair<int, std::int32_t>>;

  explicit WordIndex(std::vector<Entry> entries);

  [[nodiscard]] const Entry& operator[](std::int32_t i) const { return entries_[at(i)]; }
  /// Adds the entries in which a word starts with `wanted`, and on request those with typos.
  void add_word_starts(std::string_view wanted, bool with_typos, Bounds& out) const;
  /// Adds the entries that contain `wanted` after their first byte.
  void add_substrings(std::string_view wanted, Bounds& out) const;

 private:
  struct Suffix {
    std::int32_t entry;
    bool is_whole;
  };
  std::vector<Entry> entries_;
  std::vector<std::uint64_t> signatures_;  // by entry: a Bloom filter of its pairs of bytes
  // The suffixes that begin at a word, sorted. Their texts are front-coded: each is the length of
  // the prefix that it shares with the one before, and its tail.
  std::vector<Suffix> suffixes_;
  std::vector<std::uint8_t> shared_;
  std::string tails_;
  std::vector<std::size_t> tail_starts_{0};
};

}  // namespace spiraltorch
