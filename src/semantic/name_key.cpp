#include "semantic/name_key.hpp"

#include <algorithm>
#include <array>
#include <span>

#include "base/checksum.hpp"
#include "base/unicode.hpp"
#include "base/unicode_nfc.hpp"

namespace spiraltorch::semantic {
namespace {

constexpr std::u32string_view kSigns = U"<>=+#%$!*~≤≥≠±";
constexpr std::u32string_view kHyphens = U"‐‑‒–−", kApostrophes = U"‘’ʼ′";
constexpr std::u32string_view kPunctuation = U"—―‚“”„«»·…、。・";

bool is_one_of(std::u32string_view list, char32_t c) { return list.find(c) != list.npos; }
bool is_figure(char32_t c) { return c >= U'0' && c <= U'9'; }

// Symbols such as ° and € count as letters, so that they stay a part of the name.
bool is_name_letter(char32_t c) {
  if (c < 0x80) return c >= U'a' && c <= U'z';
  return !is_white_space(c) && !is_one_of(kSigns, c) && !is_one_of(kPunctuation, c);
}
bool is_in_word(char32_t c) { return is_figure(c) || is_name_letter(c); }

// Lowercases a name, maps full-width forms, hyphens and apostrophes to ASCII, and adds a space at
// each end.
std::u32string folded_name(std::string_view name) {
  constexpr char32_t kFirstWide = U'！', kLastWide = U'～';
  std::u32string out = U" ";
  for (char32_t c : decode_utf8(composed(name))) {
    if (c >= kFirstWide && c <= kLastWide) c -= kFirstWide - U'!';
    if (is_one_of(kHyphens, c)) c = U'-';
    out += is_one_of(kApostrophes, c) ? U'\'' : char32_t{small_code_point(c)};
  }
  return out + U"  ";
}

// The end of the word, numeral or sign that begins at `i`; `i` itself for another character.
std::size_t token_end(std::u32string_view s, std::size_t i) {
  std::size_t end = i;
  while (is_name_letter(s[end])) ++end;
  if (end > i) return end;

  // A numeral, such as -20, .5, 1.5 or 1/2.
  if (s[end] == U'-' && !is_in_word(s[i - 1])) ++end;
  if (s[end] == U'.' && !is_in_word(s[end - 1])) ++end;
  if (is_figure(s[end])) {
    while (is_figure(s[end]) || (is_one_of(U".,/", s[end]) && is_figure(s[end + 1]))) ++end;
    return end;
  }

  // A hyphen is a sign in "CD4- cell", "(-)" and "Rh -", but not in "T-shirt" or "A - Z".
  const bool is_last = i + 3 == s.size();
  const bool is_minus = s[i] == U'-' && (is_in_word(s[i - 1]) || s[i - 1] == U'(' || is_last) &&
                        !is_in_word(s[i + 1]) && s[i + 1] != U'-';
  // After a numeral, quotes mean feet and inches, except in "1990's".
  const bool is_unit = is_figure(s[i - 1]) && is_one_of(U"'\"", s[i]) && s[i + 1] != U's';
  return is_minus || is_unit || is_one_of(kSigns, s[i]) ? i + 1 : i;
}

// Roman numerals up to 39 in Arabic digits. Larger ones are more often words, such as "mix", and
// X alone is more often a letter, as in "chromosome X".
std::u32string arabic(const std::u32string& word) {
  constexpr std::array<std::u32string_view, 10> kOnes{U"",  U"i",  U"ii",  U"iii",  U"iv",
                                                      U"v", U"vi", U"vii", U"viii", U"ix"};
  const std::size_t tens = std::min(word.find_first_not_of(U'x'), word.size());
  const auto* ones = std::ranges::find(kOnes, std::u32string_view(word).substr(tens));
  if (tens > 3 || word == U"x" || ones == kOnes.end()) return word;
  const std::string digits =
      std::to_string(10 * std::ssize(word.substr(0, tens)) + (ones - kOnes.begin()));
  return {digits.begin(), digits.end()};
}

// Returns the stems of a name, including "of".
Stems name_tokens(std::string_view name, bool is_english = true) {
  const std::u32string s = folded_name(name);
  Stems out;
  for (std::size_t i = 1, end = 0; i + 2 < s.size(); i = std::max(end, i + 1)) {
    end = token_end(s, i);
    const std::u32string word = s.substr(i, end - i);
    const bool is_possessive = word == U"s" && s[i - 1] == U'\'' && !out.empty();
    if (word.empty() || is_possessive || word == U"the" || (word == U"and" && !out.empty()))
      continue;
    if (!out.empty() && out.back() == U"no" && is_figure(word[0])) out.back() = U"nr";  // "No. 5"
    const bool is_initial = out.empty() && word.size() == 1;  // as in "X ray"
    out.push_back(is_initial ? word : is_english ? stem_of(arabic(word)) : arabic(word));
  }
  return out;
}

bool is_numeral(const std::u32string& stem) { return is_figure(stem.back()); }
bool is_sign(const std::u32string& stem) { return !is_in_word(stem.back()); }

using StemTest = bool (*)(const std::u32string&);

// Whether both names have stems of the given kind, and these stems differ.
bool both_have_other(const Stems& a, const Stems& b, StemTest is_of_kind) {
  std::array<Stems, 2> found;
  std::ranges::copy_if(a, std::back_inserter(found[0]), is_of_kind);
  std::ranges::copy_if(b, std::back_inserter(found[1]), is_of_kind);
  return !found[0].empty() && !found[1].empty() && !std::ranges::is_permutation(found[0], found[1]);
}

// How many of the two names lack a stem of a kind that the other has.
int count_lacking(const Stems& a, const Stems& b, StemTest is_of_kind) {
  const auto lacks = [&](const Stems& name, const Stems& other) {
    return std::ranges::any_of(other, [&](const std::u32string& stem) {
      return is_of_kind(stem) && std::ranges::count(name, stem) == 0;
    });
  };
  return int{lacks(a, b)} + int{lacks(b, a)};
}

}  // namespace

std::u32string stem_of(std::u32string word) {
  if (word.size() > 4 && word.ends_with(U"ies")) return word.replace(word.size() - 3, 3, U"y");
  if (word.size() > 3 && word.ends_with(U's') && !word.ends_with(U"ss")) word.pop_back();
  if (word.size() > 3 && word.ends_with(U'e') &&
      (word.find_last_of(U"sxzo") == word.size() - 2 || word.ends_with(U"che") ||
       word.ends_with(U"she")))
    word.pop_back();
  return word;
}

Stems stems_of(std::string_view name) {
  Stems out = name_tokens(name);
  std::erase(out, U"of");
  return out;
}

std::u32string joined(const Stems& stems) {
  std::u32string out;
  for (const std::u32string& stem : stems)
    out += is_name_letter(stem.back()) ? stem : U' ' + stem + U' ';
  return out;
}

NameKey name_key(std::string_view name, bool is_english) {
  Stems stems;
  std::ptrdiff_t next = 0;  // what follows "of" moves to the front
  for (std::u32string& token : name_tokens(name, is_english)) {
    if (token == U"of") {
      next = 0;
    } else {
      stems.insert(stems.begin() + next++, std::move(token));
    }
  }
  const std::u32string text = joined(stems);
  return text.empty() ? 0 : checksum_of(std::as_bytes(std::span(text)), 0);
}

bool differ_in_ending(std::string_view a, std::string_view b) {
  return name_key(a, false) != name_key(b, false);
}

bool contradict(const Stems& a, const Stems& b) {
  if (a.empty() || b.empty()) return false;
  const auto is_numbering = [](const std::u32string& stem) {  // also the A of "vitamin A"
    return is_numeral(stem) || (stem.size() == 1 && stem[0] < 0x80);
  };
  const auto is_negation = [](const std::u32string& stem) {
    return stem == U"no" || stem == U"non" || stem == U"not" || stem == U"without";
  };
  const auto has_suffix = [](const Stems& name) { return is_one_of(U"+#", name.back()[0]); };
  return both_have_other(a, b, is_numeral) || both_have_other(a, b, is_sign) ||
         count_lacking(a, b, is_numbering) == 2 || count_lacking(a, b, is_negation) > 0 ||
         has_suffix(a) != has_suffix(b);
}

bool changes_subject(const Stems& a, const Stems& b) {
  if (a.empty() || b.empty() || a.back() == b.back()) return false;
  return count_lacking(a, b, [](const std::u32string&) { return true; }) == 1;
}

}  // namespace spiraltorch::semantic
