// Detects and splits paths such as "Pets > Dogs > Terriers", in lines or in a table's cells.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

namespace spiraltorch::io {

using TextLines = std::vector<std::string_view>;

/// The lines of `head`, without blank lines and table rulings.
[[nodiscard]] TextLines first_lines(std::string_view head);

/// Removes comments: "# a comment", and "#comment" if it lacks the separator `joint`.
[[nodiscard]] TextLines without_remarks(TextLines lines, std::string_view joint);
[[nodiscard]] bool is_remark(std::string_view line, std::string_view joint) noexcept;

/// Whether the lines form a table: they have tabs, or equally many commas, semicolons or bars,
/// other than the separator `joint`.
[[nodiscard]] bool have_cells(const TextLines& lines, std::string_view joint = {});

/// The dialect of a file of paths.
struct PathDialect {
  std::string_view separator;  ///< spaces around it are stripped
  bool ranks = false;          ///< names have rank prefixes ("g__Canis"); empty ranks are skipped
  bool shares = false;         ///< names end in a confidence, which is stripped: "Bacteria(100)"
  bool ids = false;            ///< lines begin with an id: "3237 - Pets > Dogs"
  bool titled = false;         ///< the first line is a header
};
[[nodiscard]] std::optional<PathDialect> path_dialect(std::string_view head);
/// Returns the dialect of a text that the user declares to be paths, using its most common
/// separator.
[[nodiscard]] std::optional<PathDialect> declared_path_dialect(std::string_view head);

/// All separators that paths are split at, the most specific first.
[[nodiscard]] std::vector<std::string_view> path_separators();
/// Whether a separator, such as " > ", is rarely used for anything but paths.
[[nodiscard]] bool joins_paths_alone(std::string_view separator) noexcept;
/// Returns whether a column name indicates paths, such as "Category Path" or "Taxon".
[[nodiscard]] bool names_paths(std::string_view title);
/// Returns whether a column name indicates a product category, such as "product_type".
[[nodiscard]] bool names_category(std::string_view title);

/// Splits a path into names, root first. A URL's first name is its host: "https://example.org".
void split_path(std::string_view path, const PathDialect& dialect, TextLines& names);

/// A line's id and its path: "3237 - Pets > Dogs", "https://ex.org/3 : Pets > Dogs".
struct NumberedPath {
  std::string_view id;
  std::string_view path;  ///< the whole line if it has no id
};
[[nodiscard]] NumberedPath numbered_path(std::string_view line) noexcept;

[[nodiscard]] bool is_path_id(std::string_view id) noexcept;

/// Removes the quotes from a line that is one quoted cell.
[[nodiscard]] std::string_view without_quotes(std::string_view line) noexcept;

/// Statistics of sample lines, by which paths are distinguished from other text.
struct PathShape {
  std::size_t lines = 0;
  std::size_t joined = 0;    ///< lines with several names
  std::size_t alone = 0;     ///< lines with one name that begins no other line
  std::size_t shared = 0;    ///< multi-name lines whose first name also begins another line
  std::size_t firsts = 0;    ///< distinct first names of multi-name lines
  std::size_t lasts = 0;     ///< distinct last names
  std::size_t again = 0;     ///< first names that also occur later in a path
  std::size_t shortest = 0;  ///< the minimum and maximum number of names in a multi-name line
  std::size_t longest = 0;
  bool first_shared = false;  ///< the first line begins with the same name as another one

  /// Whether paths end with the root, as in "dog > mammal", "cat > mammal".
  [[nodiscard]] bool rises() const noexcept {
    return joined > 1 && firsts == joined && lasts < firsts;
  }
  /// Whether lines begin where others end, which makes them edges of a graph, not paths.
  [[nodiscard]] bool chained() const noexcept {
    return longest == 2 ? again > 0 && 2 * again >= firsts : 2 * again > firsts;
  }
};
[[nodiscard]] PathShape path_shape(const TextLines& lines, const PathDialect& dialect);

}  // namespace spiraltorch::io
