#include "io/graph/dot_tokens.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <optional>
#include <utility>

#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "base/unicode.hpp"
#include "io/number.hpp"
#include "io/word_list.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {
namespace {

bool is_dot_letter(int byte) { return is_letter(byte) || byte == '_' || byte >= 0x80; }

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
  const std::uint32_t code = integer_of<std::uint32_t>(name, hexadecimal ? 16 : 10).value_or(0);
  const bool surrogate = code >= 0xD800 && code < 0xE000;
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
  return is_listed("br td tr table hr vr", name);
}

}  // namespace

DotTokens::DotTokens(std::unique_ptr<ByteSource> bytes, std::size_t longest)
    : bytes_(std::move(bytes)), longest_(longest) {
  next();
}

void DotTokens::refuse(std::string got, std::string_view expected) {
  kind_ = Kind::wrong;
  text_ = std::move(got);
  expected_ = expected;
}

bool DotTokens::is_word(std::string_view small) const noexcept {
  return kind_ == Kind::word && std::equal(text_.begin(), text_.end(), small.begin(), small.end(),
                                           [](char c, char s) { return small_letter(c) == s; });
}

// Skips white space and comments, including "#" lines. False for an unterminated comment.
bool DotTokens::skip_blanks() {
  constexpr std::size_t kAny = std::numeric_limits<std::size_t>::max();
  const std::int64_t last_line = std::exchange(begun_, true) ? bytes_.line() : 0;
  std::string comment;
  for (;;) {
    bytes_.skip(" \t\r\n");
    const bool line_begins = bytes_.line() != last_line;
    if ((bytes_.peek() == '#' && line_begins) || (bytes_.peek() == '/' && bytes_.peek(1) == '/')) {
      (void)bytes_.take_until("\r\n", comment, kAny);
    } else if (bytes_.take("/*")) {
      while (!bytes_.take("*/")) {
        if (bytes_.take() == Characters::kEnd) return false;
      }
    } else {
      return true;
    }
    comment.clear();
    ++comments_;
  }
}

void DotTokens::next() {
  text_.clear();
  if (!skip_blanks()) return refuse("a comment that does not end", "'*/'");
  const int byte = bytes_.peek();
  if (byte == Characters::kEnd) {
    kind_ = Kind::finished;
  } else if (bytes_.take("->")) {
    kind_ = Kind::arrow;
    text_ = "->";
  } else if (bytes_.take("--")) {
    kind_ = Kind::line;
    text_ = "--";
  } else if (is_digit(byte) || byte == '.' || byte == '-') {
    read_number();
  } else if (is_dot_letter(byte)) {
    read_word();
  } else if (byte == '"') {
    read_quoted();
  } else if (byte == '<') {
    read_html();
  } else {
    text_ = static_cast<char>(bytes_.take());
    kind_ = Kind::sign;
    if (std::string_view("{}[]=;,:").find(text_[0]) == std::string_view::npos) {
      refuse(spiraltorch::text("'", shown(text_), "'"), "quotes around names with such characters");
    }
  }
}

void DotTokens::read_word() {
  kind_ = Kind::word;
  while (is_dot_letter(bytes_.peek()) || is_digit(bytes_.peek())) {
    text_ += static_cast<char>(bytes_.take());
    if (text_.size() > longest_) return refuse("a word without end", "a shorter one");
  }
}

// Reads a numeral. Graphviz splits "2nd" into two names.
void DotTokens::read_number() {
  kind_ = Kind::word;
  bool point = false, digit = false;
  while (is_digit(bytes_.peek()) || (bytes_.peek() == '.' && !point) ||
         (bytes_.peek() == '-' && text_.empty())) {
    point = point || bytes_.peek() == '.';
    digit = digit || is_digit(bytes_.peek());
    text_ += static_cast<char>(bytes_.take());
    if (text_.size() > longest_) return refuse("a number without end", "a shorter one");
  }
  // DOT has no exponents, but programs write weights such as 1e-04.
  if (digit && bytes_.peek() == 'e' && (bytes_.peek(1) == '-' || bytes_.peek(1) == '+') &&
      is_digit(bytes_.peek(2))) {
    text_ += static_cast<char>(bytes_.take());
    do {
      text_ += static_cast<char>(bytes_.take());
    } while (is_digit(bytes_.peek()) && text_.size() < longest_);
  }
  if (digit && !is_dot_letter(bytes_.peek()) && bytes_.peek() != '.') return;
  if (bytes_.peek() != Characters::kEnd) text_ += static_cast<char>(bytes_.peek());
  refuse(spiraltorch::text("'", shown(text_), "'"), "quotes around names that are no numbers");
}

// Reads a quoted string, joining "a" + "b".
void DotTokens::read_quoted() {
  do {
    if (!read_quoted_part()) return refuse("a quote that does not end", "its end");
    if (!skip_blanks()) return refuse("a comment that does not end", "'*/'");
    if (bytes_.peek() != '+') break;
    bytes_.take();
    if (!skip_blanks() || bytes_.peek() != '"') return refuse("'+'", "a quoted text behind it");
  } while (true);
  kind_ = Kind::quoted;
}

bool DotTokens::read_quoted_part() {
  bytes_.take();
  while (bytes_.take_until("\"\\", text_, longest_)) {
    const int byte = bytes_.take();
    if (byte == '"') return true;
    if (byte == Characters::kEnd) return false;
    if (bytes_.take("\n") || bytes_.take("\r\n")) continue;  // a line continuation
    if (bytes_.peek() != '"') text_ += '\\';
    const int escaped = bytes_.take();
    if (escaped == Characters::kEnd) return false;
    text_ += static_cast<char>(escaped);
  }
  return false;
}

void DotTokens::read_html() {
  bytes_.take();
  for (std::int64_t open = 1;;) {
    if (!bytes_.take_until("<>", text_, longest_) || bytes_.peek() == Characters::kEnd) {
      return refuse("a '<' without its end", "its '>'");
    }
    open += bytes_.peek() == '<' ? 1 : -1;
    const int byte = bytes_.take();
    if (open == 0) break;
    text_ += static_cast<char>(byte);
  }
  kind_ = Kind::html;
}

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
