#include "io/graph/dot_text.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <optional>
#include <utility>

#include "base/small_letters.hpp"
#include "spiraltorch/base/unicode.hpp"

namespace spiraltorch::io {
namespace {

// Decodes an entity's name: "#233", "#xE9" or "amp".
std::optional<std::uint32_t> dot_entity(std::string_view name) {
  constexpr std::array<std::pair<std::string_view, char>, 5> kNames{
      {{"amp", '&'}, {"lt", '<'}, {"gt", '>'}, {"quot", '"'}, {"apos", '\''}}};
  for (const auto& [known, character] : kNames) {
    if (known == name) return character;
  }
  if (name == "nbsp") return ' ';
  if (!name.starts_with('#')) return {};
  name.remove_prefix(1);
  const bool hexadecimal = name.starts_with('x') || name.starts_with('X');
  if (hexadecimal) name.remove_prefix(1);
  std::uint32_t code = 0;
  const auto [end, error] =
      std::from_chars(name.data(), name.data() + name.size(), code, hexadecimal ? 16 : 10);
  const bool surrogate = code >= 0xD800 && code < 0xE000;
  if (error != std::errc() || end != name.data() + name.size()) return {};
  if (code == 0 || surrogate || code >= 0x110000) return {};
  return code;
}

// Appends the entity at the start of `text`, or else its first byte. Returns the number of bytes
// consumed.
std::size_t add_dot_character(std::string_view text, std::string& out) {
  constexpr std::size_t kLongest = 10;  // bytes of "&#x10FFFF;"
  const std::size_t end = text[0] == '&' ? text.substr(0, kLongest).find(';') : text.npos;
  const auto code = end == text.npos ? std::nullopt : dot_entity(text.substr(1, end - 1));
  if (code) {
    append_utf8(out, *code);
    return end + 1;
  }
  out += text[0];
  return 1;
}

// Whether a tag separates lines or cells, unlike <b> and <font>.
bool parts_dot_lines(std::string_view tag) {
  if (tag.starts_with('/')) tag.remove_prefix(1);
  const std::string name = small_letters(tag.substr(0, tag.find_first_of(" \t\r\n/")));
  constexpr std::array<std::string_view, 6> kParts{"br", "td", "tr", "table", "hr", "vr"};
  return std::find(kParts.begin(), kParts.end(), name) != kParts.end();
}

}  // namespace

std::string dot_label(std::string_view label, std::string_view node) {
  constexpr std::size_t kLong = std::size_t{1} << 16;  // beyond this length, "\N" is not expanded
  std::string out;
  for (std::size_t i = 0; i < label.size();) {
    if (label[i] != '\\' || i + 1 == label.size()) {
      i += add_dot_character(label.substr(i), out);
      continue;
    }
    const char escaped = label[i + 1];
    i += 2;
    if (escaped == 'N' && out.size() < kLong) {
      out += node;
    } else if (escaped == 'n' || escaped == 'l' || escaped == 'r') {
      out += '\n';
    } else {
      out += escaped;
    }
  }
  return out;
}

std::string dot_html_text(std::string_view html) {
  std::string out;
  const auto add_blank = [&out] {
    if (!out.empty() && out.back() != ' ') out += ' ';
  };
  for (std::size_t i = 0; i < html.size();) {
    if (html[i] == '<') {
      const std::size_t end = std::min(html.find('>', i), html.size());
      if (parts_dot_lines(html.substr(i + 1, end - i - 1))) add_blank();
      i = end + 1;
    } else if (std::string_view(" \t\r\n").find(html[i]) != std::string_view::npos) {
      add_blank();
      ++i;
    } else {
      i += add_dot_character(html.substr(i), out);
    }
  }
  if (out.ends_with(' ')) out.pop_back();
  return out;
}

}  // namespace spiraltorch::io
