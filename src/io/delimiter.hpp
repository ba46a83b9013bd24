// Detects the delimiter of a text table from its first lines (dialect sniffing).
#pragma once

#include <cstddef>
#include <string_view>

namespace spiraltorch::io {

inline constexpr std::size_t kNone = std::string_view::npos;

/// How a table's lines are split into cells.
struct Layout {
  char delimiter = 0;     ///< 0: a line is one cell
  bool runs = false;      ///< whether consecutive delimiters count as one
  std::size_t width = 1;  ///< the most common number of cells in a line
};

/// Finds the layout that gives nearly all lines of `head` the same number of cells, ignoring
/// comments. `whole` means that `head` is the entire text. `given` is the delimiter, if known.
[[nodiscard]] Layout layout_of(std::string_view head, bool whole, char line_end,
                               std::string_view comment, char given = 0);

/// Finds the layout of a text that continues an earlier text with the layout `former`. Falls back
/// to `former` if the text has too few lines, or only lines that look like comments.
[[nodiscard]] Layout layout_after(const Layout& former, std::string_view head, bool whole,
                                  char line_end, std::string_view comment);

/// The number of columns if they are aligned by runs of spaces and tabs, else 0.
[[nodiscard]] std::size_t aligned_width(std::string_view head, bool whole, char line_end,
                                        std::string_view comment);

/// The number of cells in a line.
[[nodiscard]] std::size_t count_cells(std::string_view line, char delimiter, bool runs);

/// Whether a line is a decoration of a Markdown table or a database's output: "|---|---|",
/// "+----+", "(3 rows)".
[[nodiscard]] bool is_ruling(std::string_view line) noexcept;
/// Whether a line opens or closes a code block of Markdown: "```csv".
[[nodiscard]] inline bool is_fence(std::string_view line) noexcept {
  return line.starts_with("```") && line.find_first_of(" ,;|\t") == std::string_view::npos;
}

/// The end of a quoted cell.
struct Quoted {
  std::size_t end;  ///< after the closing quote; kNone if there is none
  bool open;        ///< whether the text ends inside the quotes
};
/// Finds the end of the quoted text at `begin`. In tab-separated and single-column text, where
/// names may begin with a quote, quotes count only if they enclose the whole cell and no tab.
[[nodiscard]] Quoted quoted_text(std::string_view text, std::size_t begin, char delimiter,
                                 char quote = '"');

}  // namespace spiraltorch::io
