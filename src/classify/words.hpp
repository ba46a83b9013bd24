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

/// The most bytes of a text that are read.
inline constexpr std::size_t kLongestText = 65536;

using Key = std::uint32_t;
using Keys = std::vector<Key>;

/// Hashes two numbers. With a counter as `b`, it serves as a random number generator.
[[nodiscard]] constexpr std::uint64_t hashed(std::uint64_t a, std::uint64_t b) {
  return zspace::mixed(zspace::mixed(a + zspace::kBasis) + b);
}

/// The lowercased words of one text. A punctuation mark or an ideograph is a word by itself.
class Words {
 public:
  /// Splits a text into words. Each column hashes to its own keys. Invalid UTF-8 bytes count as
  /// punctuation.
  void read(std::string_view text, std::size_t column);

  [[nodiscard]] std::size_t size() const { return words_.size(); }
  [[nodiscard]] std::string spelling(std::size_t i) const;
  [[nodiscard]] std::uint64_t hash(std::size_t i) const { return words_[i].hash; }
  [[nodiscard]] Key key(std::size_t i) const { return static_cast<Key>(hash(i)); }
  /// The key of the row that holds the sum of the word's n-grams.
  [[nodiscard]] Key sum_key(std::size_t i) const { return static_cast<Key>(hash(i) >> 32); }
  /// Appends the keys of word i and of its character n-grams of length 3 to 5, counting each word
  /// boundary as a character.
  void add_parts(std::size_t i, Keys& out) const;
  /// Appends the keys of the word bigrams.
  void add_pairs(Keys& out) const;

 private:
  struct Word {
    std::size_t begin, end;
    std::uint64_t hash;
  };
  std::vector<std::uint32_t> letters_;  // with a space before and after each word
  std::vector<Word> words_;
  std::uint64_t basis_ = 0;
};

/// A hash table that numbers keys in the order of insertion.
class KeyIndex {
 public:
  static constexpr std::uint32_t kAbsent = 0xFFFFFFFFU;

  [[nodiscard]] std::uint32_t find(Key key) const { return slots_[place(key)].number; }
  [[nodiscard]] bool has(Key key) const { return find(key) != kAbsent; }
  /// Returns the key's number, inserting it if it is new.
  std::uint32_t add(Key key);
  [[nodiscard]] const Keys& keys() const { return keys_; }
  [[nodiscard]] std::size_t size() const { return keys_.size(); }
  /// Prefetches the slots of these keys.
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
