#include "classify/words.hpp"

#include <algorithm>
#include <array>
#include <iterator>

#include "base/unicode.hpp"
#include "base/unicode_nfc.hpp"

namespace spiraltorch::classify {
namespace {

constexpr std::uint32_t kNoLetter = 0xFFFD;

// Unicode blocks whose characters are tokens by themselves: punctuation, symbols, kana, ideographs
// and emoji.
constexpr std::array<std::uint32_t, 2> kAlone[]{
    {0x21, 0xBF},     {0xD7, 0xD7},     {0xF7, 0xF7},     {0x60C, 0x60D},    {0x61B, 0x61F},
    {0x6D4, 0x6D4},   {0x964, 0x965},   {0x1360, 0x1368}, {0x2000, 0x2BFF},  {0x2E00, 0x9FFF},
    {0xF900, 0xFAFF}, {0xFF00, 0xFF9F}, {0xFFE0, 0xFFFF}, {0x1F000, 0x3FFFF}};

// Characters with variant spellings, and their replacements, in ascending order.
struct Respelling {
  std::uint32_t first, last;
  std::string_view plain;
};
constexpr Respelling kRespellings[]{
    {0x0000, 0x0000, " "},   // NUL
    {0x00AD, 0x00AD, ""},    // soft hyphen
    {0x00B5, 0x00B5, "μ"},   // micro sign
    {0x00DF, 0x00DF, "ss"},  // sharp s
    {0x03C2, 0x03C2, "σ"},   // final sigma
    {0x1E9E, 0x1E9E, "ss"},  // capital sharp s
    {0x200B, 0x200B, " "},   // zero-width space
    {0x200C, 0x200F, ""},    // joiners and direction marks
    {0x2010, 0x2015, "-"},   // hyphens and dashes
    {0x2018, 0x201B, "'"},   // single quotes
    {0x201C, 0x201F, "\""},  // double quotes
    {0x202A, 0x202E, ""},    // direction marks
    {0x2060, 0x2069, ""},    // more joiners and direction marks
    {0xFE00, 0xFE0F, ""},    // variation selectors
    {0xFEFF, 0xFEFF, ""},    // byte-order mark
};

enum class Letter : std::uint8_t { blank, joins, alone };

Letter kind_of(std::uint32_t code) {
  if (code - 'a' < 26 || code - '0' < 10) return Letter::joins;
  if (code <= ' ' || is_white_space(code)) return Letter::blank;
  for (const auto& [first, last] : kAlone) {
    if (code <= last) return code >= first ? Letter::alone : Letter::joins;
  }
  return Letter::joins;
}

std::uint32_t take_code(std::string_view& text) {
  const auto code = first_code_point(text);
  text.remove_prefix(code ? utf8_length(text[0]) : 1);
  return code.value_or(kNoLetter);
}

bool is_ascii(std::string_view text) {
  unsigned char bits = 0;
  for (const char c : text) bits |= static_cast<unsigned char>(c);
  return bits < 0x80;
}

// Applies the respellings, maps full-width forms to ASCII, and composes accents.
std::string respelt(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const std::uint32_t code = take_code(text);
    const auto* row = std::ranges::lower_bound(kRespellings, code, {}, &Respelling::last);
    if (row != std::end(kRespellings) && code >= row->first) {
      out += row->plain;
    } else {
      append_utf8(out, code >= 0xFF01 && code <= 0xFF5E ? code - 0xFF01 + '!' : code);
    }
  }
  return may_compose(out) ? composed(out) : out;
}

inline std::uint32_t take_letter(std::string_view& text) {
  const std::uint32_t lead = static_cast<unsigned char>(text[0]);
  if (lead < 0x80) {
    text.remove_prefix(1);
    return lead - 'A' < 26 ? lead + ('a' - 'A') : lead;
  }
  return small_code_point(take_code(text));
}

std::uint64_t longer(std::uint64_t hash, std::uint32_t code) {
  return (hash ^ code) * zspace::kPrime;
}

}  // namespace

void Words::read(std::string_view text, std::size_t column) {
  text = text.substr(0, kLongestText);
  std::string plain;
  if (!is_ascii(text)) text = plain = respelt(text);
  basis_ = hashed(column, 0);
  words_.clear();
  letters_.resize(std::max(letters_.size(), 2 * text.size() + 1), ' ');
  std::size_t begin = 1, end = 1;
  std::uint64_t running = basis_;
  const auto end_word = [&] {
    if (end == begin) return;
    words_.push_back({begin, end, hashed(running, 0)});
    letters_[end++] = ' ';
    begin = end;
    running = basis_;
  };
  while (!text.empty()) {
    const std::uint32_t code = take_letter(text);
    const Letter kind = kind_of(code);
    if (kind != Letter::joins) end_word();
    if (kind == Letter::blank) continue;
    letters_[end++] = code;
    running = longer(running, code);
    if (kind == Letter::alone) end_word();
  }
  end_word();
}

std::string Words::spelling(std::size_t i) const {
  std::string out;
  for (std::size_t at = words_[i].begin; at < words_[i].end; ++at) append_utf8(out, letters_[at]);
  return out;
}

void Words::add_parts(std::size_t i, Keys& out) const {
  out.push_back(key(i));
  const std::size_t begin = words_[i].begin - 1, end = words_[i].end + 1;
  if (end - begin == 3) return;  // a single letter
  for (std::size_t first = begin; first + 3 <= end; ++first) {
    std::uint64_t run = longer(longer(basis_, letters_[first]), letters_[first + 1]);
    for (std::size_t last = first + 2; last < std::min(end, first + 5); ++last) {
      run = longer(run, letters_[last]);
      out.push_back(static_cast<Key>(zspace::mixed(run)));
    }
  }
}

void Words::add_pairs(Keys& out) const {
  for (std::size_t i = 1; i < size(); ++i) {
    out.push_back(static_cast<Key>(hashed(hash(i - 1), hash(i))));
  }
}

std::uint32_t KeyIndex::add(Key key) {
  if (const std::uint32_t known = find(key); known != kAbsent) return known;
  const auto number = static_cast<std::uint32_t>(size());
  if (2 * (size() + 1) > slots_.size()) {
    slots_.assign(2 * slots_.size(), {0, kAbsent});
    for (std::uint32_t i = 0; i < number; ++i) slots_[place(keys_[i])] = {keys_[i], i};
  }
  slots_[place(key)] = {key, number};
  keys_.push_back(key);
  return number;
}

}  // namespace spiraltorch::classify
