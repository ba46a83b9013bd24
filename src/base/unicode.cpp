#include "base/unicode.hpp"

#include <algorithm>
#include <cstring>
#include <iterator>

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
  const auto byte = static_cast<unsigned char>(lead);
  if (byte < 0x80) return 1;
  if (byte >= 0xC2 && byte < 0xE0) return 2;
  if (byte >= 0xE0 && byte < 0xF0) return 3;
  if (byte >= 0xF0 && byte < 0xF5) return 4;
  return 0;
}

std::optional<std::uint32_t> first_code_point(std::string_view bytes) noexcept {
  const std::size_t length = bytes.empty() ? 0 : utf8_length(bytes[0]);
  if (length == 0 || length > bytes.size()) return {};
  const auto lead = static_cast<unsigned char>(bytes[0]);
  std::uint32_t code = length == 1 ? lead : lead & (0xFFU >> (length + 1));
  for (std::size_t k = 1; k < length; ++k) {
    const auto next = static_cast<unsigned char>(bytes[k]);
    if ((next & 0xC0U) != 0x80U) return {};
    code = code << 6 | (next & 0x3FU);
  }
  // Overlong forms, surrogates and numbers past Unicode's end.
  constexpr std::uint32_t kSmallest[]{0, 0, 0x80, 0x800, 0x10000};
  const bool surrogate = code >= 0xD800 && code < 0xE000;
  if (code < kSmallest[length] || code > 0x10FFFF || surrogate) return {};
  return code;
}

bool is_white_space(std::uint32_t code) noexcept {
  if (code < 0x80)
    return code == 0x20 || (code >= 0x09 && code <= 0x0D) || (code >= 0x1C && code <= 0x1F);
  if (code >= 0x2000 && code <= 0x200A) return true;
  constexpr std::uint32_t kOthers[]{0x85, 0xA0, 0x1680, 0x2028, 0x2029, 0x202F, 0x205F, 0x3000};
  return std::find(std::begin(kOthers), std::end(kOthers), code) != std::end(kOthers);
}

void append_utf8(std::string& out, std::uint32_t code) {
  const auto more = [&](unsigned shift) {
    out.push_back(static_cast<char>(0x80U | ((code >> shift) & 0x3FU)));
  };
  if (code < 0x80) {
    out.push_back(static_cast<char>(code));
  } else if (code < 0x800) {
    out.push_back(static_cast<char>(0xC0U | code >> 6));
    more(0);
  } else if (code < 0x10000) {
    out.push_back(static_cast<char>(0xE0U | code >> 12));
    more(6);
    more(0);
  } else {
    out.push_back(static_cast<char>(0xF0U | code >> 18));
    more(12);
    more(6);
    more(0);
  }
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
