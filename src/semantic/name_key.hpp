#pragma once

// Name equality: the normal form of a name, and the differences that rule out equivalence.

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

/// A hash that equal names share. It hashes the joined stems, with "X of Y" read as "Y X". A name
/// without stems has the key 0, and equals no other name. Only English names lose plural endings.
using NameKey = std::uint64_t;
[[nodiscard]] NameKey name_key(std::string_view name, bool is_english = true);
/// Whether two names with the same key differ without English plural stemming: "Mais" is not "Mai".
[[nodiscard]] bool differ_in_ending(std::string_view a, std::string_view b);

/// Whether numerals, signs or a negation differ: "type 1" is not "type 2", "< 5" not "> 5", "C" not
/// "C++", and "non-stick" not "stick".
[[nodiscard]] bool contradict(const Stems& a, const Stems& b);
/// Whether one name contains the other but has another head noun: a "hotel room" is not a "hotel".
[[nodiscard]] bool changes_subject(const Stems& a, const Stems& b);

}  // namespace spiraltorch::semantic
