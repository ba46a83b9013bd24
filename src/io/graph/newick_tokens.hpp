// The tokenizer of Newick trees and NEXUS commands, with the node annotations in comments.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "io/bytes.hpp"
#include "io/lines.hpp"

namespace spiraltorch::io {

/// The annotations of a comment such as [&label="Dog",weight=2].
struct NewickFacts {
  std::string label{};   ///< a label in addition to the node's name
  std::string weight{};  ///< the weight of the edge to the node's parent
};

/// The kind of a token.
enum class Newick : std::uint8_t {
  open,      ///< '(': children follow
  close,     ///< ')': their parent's label and length follow
  comma,     ///< the next child follows
  label,     ///< a node's name
  length,    ///< the length of the branch above a node
  end,       ///< the end of a tree
  finished,  ///< the end of the input
  wrong      ///< a syntax error, described by `got` and `expected`
};

/// Yields tokens, and checks that their order forms valid trees.
class NewickTokens {
 public:
  /// Labels have at most `longest` bytes.
  NewickTokens(std::unique_ptr<ByteSource> bytes, std::size_t longest);

  /// The next token of a tree.
  Newick next();
  /// The next token of a NEXUS command: a label (which may be "="), a comma, or the command's end.
  Newick next_word();
  /// Skips the rest of a NEXUS command.
  void skip_command();
  /// Consumes the lower-case `word` if it comes next, in any case.
  bool take_word(std::string_view word);

  /// A label's text, unquoted, with each run of white space as one space.
  [[nodiscard]] const std::string& text() const noexcept { return text_; }
  [[nodiscard]] const std::string& got() const noexcept { return got_; }
  [[nodiscard]] std::string_view expected() const noexcept { return expected_; }
  /// The annotations in the comments before this token, which describe the preceding node.
  [[nodiscard]] const NewickFacts& facts() const noexcept { return facts_; }
  /// The number of comments so far, such as "[&R]" and "[&&NHX:S=human]".
  [[nodiscard]] std::int64_t comments() const noexcept { return comments_; }
  [[nodiscard]] bool at_end() { return bytes_.peek() == Characters::kEnd; }
  [[nodiscard]] std::int64_t line() const noexcept { return bytes_.line(); }

 private:
  Newick read();
  Newick read_word(std::string_view stops);
  Newick read_quoted();
  Newick read_plain(std::string_view stops);
  Newick read_length();
  [[nodiscard]] bool skip_blanks();
  [[nodiscard]] bool read_comment();
  [[nodiscard]] bool closes_label();
  [[nodiscard]] bool may_follow(Newick piece) const noexcept;
  Newick refuse(std::string got, std::string_view expected);

  Characters bytes_;
  std::size_t longest_;
  std::string text_;
  std::string got_;
  std::string_view expected_;
  Newick last_ = Newick::end;
  std::int64_t depth_ = 0;  // number of open parentheses
  bool alone_ = false;      // whether the current tree is a single node
  std::string comment_;
  NewickFacts facts_;
  std::int64_t comments_ = 0;
};

}  // namespace spiraltorch::io
