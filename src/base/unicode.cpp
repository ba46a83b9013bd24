#include "base/unicode.hpp"

#include <utf8proc.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <iterator>

#include "base/small_letters.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

constexpr std::size_t kWord = sizeof(std::uint64_t);

bool is_ascii(const char* word) noexcept {
  std::uint64_t bits = 0;
  std::memcpy(&bits, word, kWord);
  return (bits & 0x8080808080808080U) == 0;
}

}  // namespace

std::size_t utf8_length(char lead) noexcept {
  return static_cast<std::size_t>(utf8proc_utf8class[static_cast<unsigned char>(lead)]);
}

std::optional<std::uint32_t> first_code_point(std::string_view bytes) noexcept {
  utf8proc_int32_t code = 0;
  const auto* units = reinterpret_cast<const utf8proc_uint8_t*>(bytes.data());
  if (utf8proc_iterate(units, std::ssize(bytes), &code) <= 0) return {};
  return static_cast<std::uint32_t>(code);
}

std::uint32_t small_code_point(std::uint32_t code) noexcept {
  if (code < 0x80) return static_cast<std::uint32_t>(small_letter(static_cast<char>(code)));
  if (code == U'ς') return U'σ';  // both are the lower case of Σ
  return static_cast<std::uint32_t>(utf8proc_tolower(static_cast<utf8proc_int32_t>(code)));
}

bool is_white_space(std::uint32_t code) noexcept {
  if (code < 0x80)
    return code == 0x20 || (code >= 0x09 && code <= 0x0D) || (code >= 0x1C && code <= 0x1F);
  if (code >= 0x2000 && code <= 0x200A) return true;
  constexpr std::uint32_t kOthers[]{0x85, 0xA0, 0x1680, 0x2028, 0x2029, 0x202F, 0x205F, 0x3000};
  return std::find(std::begin(kOthers), std::end(kOthers), code) != std::end(kOthers);
}

void append_utf8(std::string& out, std::uint32_t code) {
  std::array<char, 4> bytes{};
  const auto length = utf8proc_encode_char(static_cast<utf8proc_int32_t>(code),
                                           reinterpret_cast<utf8proc_uint8_t*>(bytes.data()));
  out.append(bytes.data(), static_cast<std::size_t>(length));
}

std::optional<std::size_t> find_invalid_utf8(std::string_view text) {
  for (std::size_t i = 0; i < text.size();) {
    if (text.size() - i >= kWord && is_ascii(text.data() + i)) {
      i += kWord;
      continue;
    }
    if (static_cast<unsigned char>(text[i]) < 0x80) {
      ++i;
      continue;
    }
    if (!first_code_point(text.substr(i))) return i;
    i += utf8_length(text[i]);
  }
  return {};
}

std::vector<std::uint32_t> decode_utf8(std::string_view text) {
  return decode_utf8("decode_utf8", text);
}

std::vector<std::uint32_t> decode_utf8(std::string_view op, std::string_view bytes) {
  std::vector<std::uint32_t> out;
  out.reserve(bytes.size());
  for (std::size_t i = 0; i < bytes.size(); i += utf8_length(bytes[i])) {
    const auto code = first_code_point(bytes.substr(i));
    if (!code) {
      fail(Errc::invalid_value, op,
           text("text: got invalid Unicode at byte ", i, ", expected UTF-8"));
    }
    out.push_back(*code);
  }
  return out;
}

}  // namespace spiraltorch
