#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include "io/graph/graph_table.hpp"
#include "io/graph/paths_lines.hpp"

namespace spiraltorch::io {

/// How lines show paths, as the first of them tell.
struct PathDialect {
  std::string_view separator;  ///< between names; blanks beside it are no part of them
  bool ranks = false;          ///< "g__Canis": a rank without a name is left out
  bool shares = false;         ///< "Bacteria(100)" is Bacteria
  bool ids = false;            ///< "3237 - Pets > Dogs"
  bool titled = false;         ///< the first line names the column
};
[[nodiscard]] std::optional<PathDialect> path_dialect(std::string_view head);
/// The same where somebody says that they are paths: by what joins names in most lines.
[[nodiscard]] std::optional<PathDialect> declared_path_dialect(std::string_view head);

/// Whether a separator stands for little else: " > ".
[[nodiscard]] bool joins_paths_alone(std::string_view separator) noexcept;
/// Whether a column's title says that it holds paths: "Category Path", "Taxon".
[[nodiscard]] bool names_paths(std::string_view title);
/// Whether it says that the column holds a category, as shops have it: "product_type".
[[nodiscard]] bool names_category(std::string_view title);

/// The names of a path from the root down. An address begins with its host: "https://example.org".
void split_path(std::string_view path, const PathDialect& dialect, TextLines& names);

/// A line's id and the path behind it: "3237 - Pets > Dogs", "https://ex.org/3 : Pets > Dogs".
struct NumberedPath {
  std::string_view id;
  std::string_view path;  ///< the whole line where it has no id
};
[[nodiscard]] NumberedPath numbered_path(std::string_view line) noexcept;

[[nodiscard]] bool is_path_id(std::string_view id) noexcept;

/// Paths that come from a table's cells instead of a file's lines.
struct PathRecord {
  std::string_view id;
  std::string_view path;
  std::int64_t line = 0;
};
struct PathSource {
  PathDialect dialect;
  bool has_ids = false;                             ///< in `PathRecord::id`
  std::function<std::optional<PathRecord>()> next;  ///< nothing at the end
};
/// The opening has no bytes.
[[nodiscard]] std::unique_ptr<GraphTable> open_path_cells(const Opening& opening,
                                                          PathSource source);

/// A line without the quotes of a cell, where it is one.
[[nodiscard]] std::string_view without_quotes(std::string_view line) noexcept;

/// What paths have in common.
struct PathShape {
  std::size_t lines = 0;
  std::size_t joined = 0;    ///< of more than one name
  std::size_t alone = 0;     ///< of one name, which begins no other line
  std::size_t shared = 0;    ///< joined, and another line begins with the same name
  std::size_t firsts = 0;    ///< different first names of joined lines
  std::size_t lasts = 0;     ///< different last ones
  std::size_t again = 0;     ///< first names that stand behind others too
  std::size_t shortest = 0;  ///< names of joined lines
  std::size_t longest = 0;
  bool first_shared = false;  ///< the first line begins with the same name as another one

  /// Whether the last names lie on top, as in "dog > mammal", "cat > mammal".
  [[nodiscard]] bool rises() const noexcept;
  /// Whether a line goes on where another one ends: they are edges of a graph.
  [[nodiscard]] bool chained() const noexcept;
};
[[nodiscard]] PathShape path_shape(const TextLines& lines, const PathDialect& dialect);

}  // namespace spiraltorch::io
