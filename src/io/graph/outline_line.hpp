// Parses one line of an outline into its depth and name.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace spiraltorch::io {

/// An outline's dialect: how it shows depth and writes names.
struct OutlineDialect {
  enum class Kind : std::uint8_t {
    indented,  ///< by spaces or tabs, optionally with list markers
    headings,  ///< "## Dogs" below "# Animals", with lists below headings
    numbered,  ///< "1.1 Dogs" below "1 Animals"
    drawn      ///< with box-drawing lines, as the `tree` command prints
  };
  Kind kind = Kind::indented;
  char heading = '#';     ///< the character that headings repeat
  bool ordered = false;   ///< list markers such as "1. " and "a) " are stripped
  bool lettered = false;  ///< markers such as "A. " are stripped too
  bool keys = false;      ///< parents' names end in a colon, as in YAML
  bool listed = false;    ///< names are list items; an unmarked line continues the previous item
  bool mindmap = false;   ///< a Mermaid mind map: "id((Dogs))" is Dogs
  bool hashes = false;    ///< "#dogs" is a name, not a comment
  bool notes = false;     ///< trailing comments are stripped: "dog  # barks"
  std::size_t tab = 0;    ///< the tab width; 0 if it may be 4 or 8
};

/// The depth that one space of indentation adds. A list marker adds less than this.
inline constexpr std::size_t kIndentStep = 32;

struct OutlineLine {
  enum class Kind : std::uint8_t {
    name,
    remark,
    summary,  ///< "3 directories, 5 files"
    caption,  ///< "[dev-dependencies]"
    text      ///< prose between a document's headings and lists
  };
  Kind kind = Kind::text;
  std::size_t depth = 0;       ///< greater than the depth of its ancestors
  std::size_t wide_depth = 0;  ///< the depth if tabs are 8 columns wide
  std::string_view name{};
  std::string_view id{};    ///< the number of a numbered name: "1.1"
  std::size_t ordinal = 0;  ///< the number of a list marker such as "2. ", or 0
  std::size_t roman = 0;    ///< the marker's value if it is read as a Roman numeral
  bool listed = false;      ///< whether it has a list marker, including "- "
  bool branch = false;      ///< whether a box-drawing line leads to it
};

[[nodiscard]] inline bool is_cargo_caption(std::string_view name) {
  return name == "[build-dependencies]" || name == "[dev-dependencies]";
}

/// Parses a line, which must not be blank.
[[nodiscard]] OutlineLine outline_line(std::string_view line, const OutlineDialect& dialect);

/// Strips a list marker: "- Dogs" and, with `ordinals`, "1. Dogs" become "Dogs".
[[nodiscard]] std::string_view without_mark(std::string_view line, bool ordinals);

/// The number of `mark` characters that begin a heading, or 0 for another line.
[[nodiscard]] std::size_t heading_level(std::string_view line, char mark) noexcept;

}  // namespace spiraltorch::io
