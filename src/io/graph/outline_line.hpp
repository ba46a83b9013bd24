#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace spiraltorch::io {

/// How an outline shows depth and writes names, as its first lines tell.
struct OutlineDialect {
  enum class Kind : std::uint8_t {
    indented,  ///< by blanks or tabs, perhaps as a list
    headings,  ///< "## Dogs" below "# Animals", with lists below headings
    numbered,  ///< "1.1 Dogs" below "1 Animals"
    drawn      ///< with lines from a name to those below it, as `tree` does
  };
  Kind kind = Kind::indented;
  char heading = '#';     ///< what headings repeat
  bool ordered = false;   ///< "1. " and "a) " before a name are no part of it
  bool lettered = false;  ///< nor is "A. "
  bool keys = false;      ///< names above others end in a colon, as YAML's do
  bool listed = false;    ///< names stand in a list; what has no mark there goes on with its text
  bool mindmap = false;   ///< of Mermaid: "id((Dogs))" is Dogs
  bool hashes = false;    ///< "#dogs" is a name, no remark
  bool notes = false;     ///< "dog  # barks" is dog
  std::size_t tab = 0;    ///< blanks that a tab stands for; 0: perhaps 4, perhaps 8
};

/// A blank of an indent in a line's depth; marks of a list that stand at it add less.
inline constexpr std::size_t kIndentStep = 32;

/// A line of an outline.
struct OutlineLine {
  enum class Kind : std::uint8_t {
    name,
    remark,
    summary,  ///< "3 directories, 5 files"
    text      ///< of a document, between its headings and lists
  };
  Kind kind = Kind::text;
  std::size_t depth = 0;       ///< greater than those of names above it
  std::size_t wide_depth = 0;  ///< the same where tabs are wide
  std::string_view name{};
  std::string_view id{};    ///< of a numbered name, "1.1"
  std::size_t ordinal = 0;  ///< of a list's mark, "2. "; 0: it has none
  std::size_t roman = 0;    ///< the same where "I." and "V." are numbers
  bool listed = false;      ///< it has such a mark, or "- "
  bool branch = false;      ///< a line is drawn to it
};

/// `line` is not blank.
[[nodiscard]] OutlineLine outline_line(std::string_view line, const OutlineDialect& dialect);

/// What a list's mark stands before, "Dogs" of "- Dogs" and, with `ordinals`, of "1. Dogs"; the
/// line itself where it has none.
[[nodiscard]] std::string_view without_mark(std::string_view line, bool ordinals);

/// Characters that a heading repeats before its text; 0: the line is none.
[[nodiscard]] std::size_t heading_level(std::string_view line, char mark) noexcept;

}  // namespace spiraltorch::io
