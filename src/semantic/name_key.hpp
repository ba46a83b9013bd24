#pragma once

// When two names are the same: their normal form, and what contradicts their equivalence.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace spiraltorch::semantic {

/// A name's words, numerals and signs, in order.
using Stems = std::vector<std::u32string>;

/// A lower-case word without its English plural ending.
[[nodiscard]] std::u32string stem_of(std::u32string word);
/// Leaves out case, plurals, possessives, punctuation and "of", "the" and "and". Roman numerals
/// become Arabic, and "1.5" and "-20" stay whole.
[[nodiscard]] Stems stems_of(std::string_view name);
/// The stems as one text. Letters are joined, as in "note book", but numerals and signs are not.
[[nodiscard]] std::u32string joined(const Stems& stems);

/// A hash that equal names share: that of the joined stems, with "X of Y" read as "Y X". It is 0
/// for a name without stems, which equals no other.
using NameKey = std::uint64_t;
[[nodiscard]] NameKey name_key(std::string_view name);
/// Whether two names of one key differ if no English plural is removed: "Mais" is not "Mai".
[[nodiscard]] bool differ_in_ending(std::string_view a, std::string_view b);

/// Whether numerals, signs or a negation differ: "type 1" is not "type 2", "< 5" not "> 5", "C" not
/// "C++", and "non-stick" not "stick".
[[nodiscard]] bool contradict(const Stems& a, const Stems& b);
/// Whether one name is a part of the other with another head: a "hotel room" is no "hotel".
[[nodiscard]] bool changes_subject(const Stems& a, const Stems& b);

}  // namespace spiraltorch::semantic
