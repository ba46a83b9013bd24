// The tokenizer of Graphviz's DOT language, and the conversion of its labels to plain text.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "io/bytes.hpp"
#include "io/lines.hpp"

namespace spiraltorch::io {

class DotTokens {
 public:
  enum class Kind : std::uint8_t {
    word,      ///< letters and digits, or a number
    quoted,    ///< a quoted string, or several joined by '+'
    html,      ///< an HTML-like string in angle brackets
    arrow,     ///< "->"
    line,      ///< "--"
    sign,      ///< one of {}[]=;,:
    finished,  ///< the end of the input
    wrong      ///< a syntax error, described by `text` and `expected`
  };

  /// Reads the first token. A token may have at most `longest` bytes.
  DotTokens(std::unique_ptr<ByteSource> bytes, std::size_t longest);

  void next();
  [[nodiscard]] Kind kind() const noexcept { return kind_; }
  /// Returns the token's text. In a quoted string, only \" is unescaped.
  [[nodiscard]] const std::string& text() const noexcept { return text_; }
  [[nodiscard]] std::string_view expected() const noexcept { return expected_; }
  /// Whether the token can be an identifier.
  [[nodiscard]] bool is_name() const noexcept { return kind_ <= Kind::html; }
  [[nodiscard]] bool is_sign(char sign) const noexcept {
    return kind_ == Kind::sign && text_[0] == sign;
  }
  /// Whether the token is this keyword, in any case.
  [[nodiscard]] bool is_word(std::string_view small) const noexcept;
  /// The line on which the token ends.
  [[nodiscard]] std::int64_t line() const noexcept { return bytes_.line(); }
  [[nodiscard]] std::int64_t comments() const noexcept { return comments_; }

 private:
  [[nodiscard]] bool skip_blanks();
  void read_word();
  void read_number();
  void read_quoted();
  [[nodiscard]] bool read_quoted_part();
  void read_html();
  void refuse(std::string got, std::string_view expected);

  Characters bytes_;
  std::size_t longest_;
  bool begun_ = false;
  Kind kind_ = Kind::finished;
  std::string text_;
  std::string_view expected_;
  std::int64_t comments_ = 0;
};

/// Expands the escapes of a label as Graphviz does: "\n", "\N" for the node's name, and entities
/// such as "&amp;".
[[nodiscard]] std::string dot_label(std::string_view label, std::string_view node);

/// The text of an HTML-like label, with a space between lines and cells.
[[nodiscard]] std::string dot_html_text(std::string_view html);

}  // namespace spiraltorch::io
