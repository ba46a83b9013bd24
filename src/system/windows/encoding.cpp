#include "system/encoding.hpp"

#include <windows.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include "system/windows/parts.hpp"

namespace spiraltorch::system {
namespace {

// The Windows API has numbers for UTF-16, but no converter.
constexpr UINT kUtf16Little = 1200, kUtf16Big = 1201;

using Page = std::pair<std::string_view, UINT>;
constexpr std::array kPages{
    Page{"shiftjis", 932},      Page{"sjis", 932},        Page{"gbk", 936},
    Page{"gb2312", 936},        Page{"gb18030", 54936},   Page{"big5", 950},
    Page{"euckr", 949},         Page{"uhc", 949},         Page{"eucjp", 20932},
    Page{"koi8r", 20866},       Page{"koi8u", 21866},     Page{"johab", 1361},
    Page{"tis620", 874},        Page{"macintosh", 10000}, Page{"utf16le", kUtf16Little},
    Page{"utf16be", kUtf16Big},
};

// Returns the code page for a name such as "Shift_JIS", "cp932", "windows-1250" or "ISO-8859-2".
UINT page_of(std::string_view name) {
  std::string plain;
  for (const char c : name) {
    if (c >= 'A' && c <= 'Z') {
      plain += static_cast<char>(c - 'A' + 'a');
    } else if ((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9')) {
      plain += c;
    }
  }
  const auto found = std::ranges::find(kPages, plain, &Page::first);
  if (found != kPages.end()) return found->second;
  constexpr std::array kNumbered{Page{"iso8859", 28590}, Page{"windows", 0}, Page{"cp", 0},
                                 Page{"ibm", 0}};
  for (const auto& [beginning, first] : kNumbered) {
    UINT number = 0;
    const char* end = plain.data() + plain.size();
    if (plain.starts_with(beginning) &&
        std::from_chars(plain.data() + beginning.size(), end, number).ptr == end && number > 0) {
      return first + number;
    }
  }
  return 0;
}

// Decodes bytes to UTF-16. Returns an empty string if they are invalid.
std::wstring letters_of(UINT page, std::string_view bytes) {
  std::wstring out(bytes.size() + 1, L'\0');
  const int units = ::MultiByteToWideChar(page, MB_ERR_INVALID_CHARS, bytes.data(),
                                          static_cast<int>(bytes.size()), out.data(),
                                          static_cast<int>(out.size()));
  out.resize(static_cast<std::size_t>(units));
  return out;
}

struct Character {
  std::wstring letters;
  std::size_t bytes = 0;
};

// Decodes the first character of a text. `letters` is empty if it is truncated or invalid.
Character first_character(UINT page, std::string_view text) {
  constexpr std::size_t kLongest = 4;
  constexpr UINT kEucJp = 20932;
  if (page == kEucJp && text[0] == '\x8F') {  // three bytes, which this code page stores as two
    if (text.size() < 3) return {};
    const std::array two{text[1], static_cast<char>(text[2] & 0x7F)};
    return {letters_of(page, {two.data(), two.size()}), 3};
  }
  // The shortest prefix that decodes is one character.
  for (std::size_t bytes = 1; bytes <= std::min(kLongest, text.size()); ++bytes) {
    std::wstring letters = letters_of(page, text.substr(0, bytes));
    if (!letters.empty()) return {std::move(letters), bytes};
  }
  return {};
}

// Decodes UTF-16 up to the first surrogate without its partner, and returns the bytes consumed.
std::size_t decode_utf16(std::string_view in, bool is_big_endian, std::string& out) {
  std::wstring units;
  for (std::size_t i = 0; i + 2 <= in.size(); i += 2) {
    const auto first = static_cast<unsigned char>(in[i]);
    const auto second = static_cast<unsigned char>(in[i + 1]);
    units += static_cast<wchar_t>(is_big_endian ? first << 8U | second : second << 8U | first);
  }

  std::size_t valid = 0;
  while (valid < units.size() && !IS_LOW_SURROGATE(units[valid])) {
    const bool is_pair = IS_HIGH_SURROGATE(units[valid]);
    if (is_pair && !IS_LOW_SURROGATE(units[valid + 1])) break;  // a string ends with a NUL
    valid += is_pair ? 2 : 1;
  }
  out += narrow(units.substr(0, valid));
  return 2 * valid;
}

}  // namespace

struct Encoding::State {
  UINT page;
  bool keeps_ascii;  // false for EBCDIC
};

Encoding::Encoding(const std::string& name) {
  const UINT page = page_of(name);
  if (page == kUtf16Little || page == kUtf16Big) {
    state_.reset(new State{page, false});
    return;
  }
  if (page == 0 || ::IsValidCodePage(page) == 0) return;
  std::string ascii;
  for (char c = ' '; c <= '~'; ++c) ascii += c;
  const std::wstring letters = letters_of(page, ascii);
  // `letters` is empty for a stateful encoding such as UTF-7.
  if (!letters.empty()) state_.reset(new State{page, narrow(letters) == ascii});
}
Encoding::~Encoding() = default;

std::size_t Encoding::decode(std::string_view in, std::string& out) {
  if (state_->page == kUtf16Little || state_->page == kUtf16Big) {
    return decode_utf16(in, state_->page == kUtf16Big, out);
  }
  std::size_t at = 0;
  while (at < in.size()) {
    if (state_->keeps_ascii && static_cast<unsigned char>(in[at]) < 0x80) {
      out += in[at++];
      continue;
    }
    const Character next = first_character(state_->page, in.substr(at));
    if (next.letters.empty()) break;
    out += narrow(next.letters);
    at += next.bytes;
  }
  return at;
}

void Encoding::finish(std::string& /*out*/) {}

}  // namespace spiraltorch::system
