#pragma once

#include <cstddef>
#include <string_view>

namespace spiraltorch::io {

inline constexpr std::size_t kNone = std::string_view::npos;

/// How a table's lines fall into cells.
struct Layout {
  char delimiter = 0;     ///< 0: a line is one cell
  bool runs = false;      ///< several delimiters in a row are one
  std::size_t width = 1;  ///< cells that most lines have
};

/// The layout that gives nearly all of the first lines equally many cells. `whole`: the text ends
/// with `head`. Lines that begin with `comment` have no say. `given`: the delimiter, where it is
/// known.
[[nodiscard]] Layout layout_of(std::string_view head, bool whole, char line_end,
                               std::string_view comment, char given = 0);

/// The same of a text that continues one laid out as `former`. Its own lines may be too few to tell
/// spaces from other signs, or may all begin as comments do.
[[nodiscard]] Layout layout_after(const Layout& former, std::string_view head, bool whole,
                                  char line_end, std::string_view comment);

/// Cells of the first lines where blanks, spaces and tabs, align the columns: single spaces cut the
/// lines unevenly, runs of blanks evenly. Else 0.
[[nodiscard]] std::size_t aligned_width(std::string_view head, bool whole, char line_end,
                                        std::string_view comment);

/// Cells that a line falls into.
[[nodiscard]] std::size_t count_cells(std::string_view line, char delimiter, bool runs);

/// Whether a line is no record but drawn between them, as databases and Markdown do: "|---|---|",
/// "+----+", "(3 rows)".
[[nodiscard]] bool is_ruling(std::string_view line) noexcept;
/// Whether a line opens or closes a code block of Markdown: "```csv".
[[nodiscard]] inline bool is_fence(std::string_view line) noexcept {
  return line.starts_with("```") && line.find_first_of(" ,;|\t") == std::string_view::npos;
}

/// How quoted text goes on.
struct Quoted {
  std::size_t end;  ///< behind the closing quote; kNone: there is none
  bool open;        ///< `text` ends before one
};
/// Looks for the end of quoted text from `begin` on. Between tabs, and where a line is one cell, a
/// quote is a character like others unless the quoted text ends with the cell and has no tab: names
/// in such lists begin with quotes.
[[nodiscard]] Quoted quoted_text(std::string_view text, std::size_t begin, char delimiter);

}  // namespace spiraltorch::io
