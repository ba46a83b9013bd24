#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "zspace/letter_hash.hpp"

// Texts as words, and the keys of their n-grams. Stored models depend on every step.
namespace spiraltorch::classify {

/// Bytes of a text that are read.
inline constexpr std::size_t kLongestText = 65536;

using Key = std::uint32_t;
using Keys = std::vector<Key>;

/// A hash of two numbers; with a counter as the second, random numbers.
[[nodiscard]] constexpr std::uint64_t hashed(std::uint64_t a, std::uint64_t b) {
  return zspace::mixed(zspace::mixed(a + zspace::kBasis) + b);
}

/// The words of one text in small letters. A sign or an ideograph is a word by itself.
class Words {
 public:
  /// Each column has keys of its own. Bytes that are no UTF-8 are signs.
  void read(std::string_view text, std::size_t column);

  [[nodiscard]] std::size_t size() const { return words_.size(); }
  [[nodiscard]] std::string spelling(std::size_t i) const;
  [[nodiscard]] std::uint64_t hash(std::size_t i) const { return words_[i].hash; }
  [[nodiscard]] Key key(std::size_t i) const { return static_cast<Key>(hash(i)); }
  /// Of the row that sums what `add_parts` lists.
  [[nodiscard]] Key sum_key(std::size_t i) const { return static_cast<Key>(hash(i) >> 32); }
  /// The word itself, and its runs of 3 to 5 letters, of which its two ends are one each.
  void add_parts(std::size_t i, Keys& out) const;
  /// Each two neighbours.
  void add_pairs(Keys& out) const;

 private:
  struct Word {
    std::size_t begin, end;
    std::uint64_t hash;
  };
  std::vector<std::uint32_t> letters_;  // with a blank before and behind each word
  std::vector<Word> words_;
  std::uint64_t basis_ = 0;
};

/// Numbers keys in the order in which they come.
class KeyIndex {
 public:
  static constexpr std::uint32_t kAbsent = 0xFFFFFFFFU;

  [[nodiscard]] std::uint32_t find(Key key) const { return slots_[place(key)].number; }
  /// Its number, new or not.
  std::uint32_t add(Key key);
  [[nodiscard]] const Keys& keys() const { return keys_; }
  [[nodiscard]] std::size_t size() const { return keys_.size(); }
  /// Lets the memory for many searches come at once.
  void prefetch(std::span<const Key> keys) const {
    for (const Key key : keys) __builtin_prefetch(&slots_[key & (slots_.size() - 1)]);
  }

 private:
  struct Slot {
    Key key;
    std::uint32_t number;
  };
  [[nodiscard]] std::size_t place(Key key) const {
    const std::size_t mask = slots_.size() - 1;
    std::size_t at = key & mask;
    while (slots_[at].key != key && slots_[at].number != kAbsent) at = (at + 1) & mask;
    return at;
  }
  std::vector<Slot> slots_{Slot{0, kAbsent}};
  Keys keys_;
};

}  // namespace spiraltorch::classify
