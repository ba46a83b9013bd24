#include "io/mojibake.hpp"

#include <algorithm>

#include "base/unicode.hpp"
#include "io/encoding.hpp"

namespace spiraltorch::io {
namespace {

// Encodes a text in windows-1252. Control characters map to their own byte values, as in Latin-1.
std::optional<std::string> western_bytes(std::string_view text) {
  static const CodePage page = code_page("windows-1252").value_or(CodePage());
  std::string out;
  while (const auto code = text.empty() ? std::nullopt : first_code_point(text)) {
    const std::string_view character = text.substr(0, utf8_length(text[0]));
    const auto byte = *code < 0x100 ? *code : std::ranges::find(page, character) - page.begin();
    if (byte >= 0x100) {
      return {};
    }
    out += static_cast<char>(byte);
    text.remove_prefix(character.size());
  }
  return out;
}

// Returns whether a text is clearly mojibake: it begins with Â, Ã or â, is next to a lower-case
// letter, or has several sequences in a row. Correct texts such as "CAFÉ®" and "5 Å²" also give
// valid UTF-8, but only by accident.
bool is_plain_mojibake(std::string_view bytes) {
  const auto is_small = [&](std::size_t i) {
    return i < bytes.size() && bytes[i] >= 'a' && bytes[i] <= 'z';
  };
  for (std::size_t i = 0; i < bytes.size(); i += utf8_length(bytes[i])) {
    const auto lead = static_cast<unsigned char>(bytes[i]);
    const std::size_t end = i + utf8_length(bytes[i]);
    const bool is_followed = end < bytes.size() && utf8_length(bytes[end]) > 1;
    const bool is_latin = lead == 0xC4 || lead == 0xC5;
    const bool is_product = lead == 0xD7 && i > 0 && bytes[i - 1] >= '0' && bytes[i - 1] <= '9';
    if (is_product) {
      return false;  // as in "2×½×¼"
    }
    if (lead == 0xC2 || lead == 0xC3 || lead == 0xE2 || (lead > 0xC3 && is_followed) ||
        (is_latin && (is_small(i - 1) || (is_small(end) && bytes[i + 1] != '\xA0')))) {
      return true;
    }
  }
  return false;
}

}  // namespace

std::optional<std::string> repaired_mojibake(std::string_view text) {
  if (text.find('\xC3') == std::string_view::npos) {  // the UTF-8 lead byte of Â to ô
    return {};
  }
  std::optional<std::string> bytes = western_bytes(text);
  return bytes && !find_invalid_utf8(*bytes) && is_plain_mojibake(*bytes) ? bytes : std::nullopt;
}

}  // namespace spiraltorch::io
