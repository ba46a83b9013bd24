#include "base/shown.hpp"

#include <algorithm>

#include "base/unicode.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

// Includes U+0080 to U+009F, because terminals treat U+009B as the start of an escape sequence.
bool is_control(std::uint32_t code) {
  return (code < 0x20 && code != '\t') || (code >= 0x7F && code < 0xA0);
}

std::string first_part(std::string_view bytes, std::size_t most, bool lines = false) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::string out;
  for (std::size_t i = 0; i < bytes.size() && i < most;) {
    const auto code = first_code_point(bytes.substr(i));
    const std::size_t length = code ? utf8_length(bytes[i]) : 1;
    if (i + length > most) break;
    if (code && (!is_control(*code) || (lines && *code == '\n'))) {
      out.append(bytes.substr(i, length));
    } else {
      for (const char c : bytes.substr(i, length)) {
        const auto byte = static_cast<unsigned char>(c);
        out.append({'\\', 'x', kDigits[byte >> 4], kDigits[byte & 15U]});
      }
    }
    i += length;
  }
  return out;
}

}  // namespace

std::string printable(std::string_view text) { return first_part(text, text.size()); }

std::string printable_lines(std::string_view text) { return first_part(text, text.size(), true); }

std::string shown(std::string_view text) { return first_part(text, 80); }

std::string shown_names(const std::vector<std::string>& names) {
  constexpr std::size_t kMostShown = 8;
  std::string out;
  for (std::size_t i = 0; i < std::min(names.size(), kMostShown); ++i) {
    out += text(i == 0 ? "'" : ", '", shown(names[i]), "'");
  }
  return names.size() > kMostShown ? out + " …" : out;
}

}  // namespace spiraltorch
