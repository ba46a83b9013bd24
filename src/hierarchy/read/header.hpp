#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "hierarchy/read/column_roles.hpp"
#include "io/table_head.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

/// The header of a hierarchy's table. The titles come from the format, from one of the first
/// records, or from a comment above them. A record is the header if it has known words that are not
/// names of nodes, or if it differs in type from the records below.
namespace spiraltorch::read {

struct Header {
  std::size_t skip = 0;               ///< the number of records before the data
  std::vector<std::string> titles{};  ///< empty where the table has no header
  std::vector<ColumnTitle> words{};   ///< the meaning of each column's title
  bool maybe_header = false;          ///< the first record may be a header; the whole file decides

  [[nodiscard]] std::string_view title(std::size_t column) const {
    return column < titles.size() ? std::string_view(titles[column]) : std::string_view{};
  }
  /// Names a column for messages: "'id'" or "column 0".
  [[nodiscard]] std::string describe(std::size_t column) const;
  /// Returns a column as an option value: its title, unless that is ambiguous on a command line.
  [[nodiscard]] ReadOptions::Column column(std::size_t number) const;
  /// Returns the option `columns`.
  [[nodiscard]] ReadOptions options_for(const std::vector<std::size_t>& columns) const;
};

[[nodiscard]] Header detect_header(const io::TableHead& sample, const ReadOptions& options);

/// Whether a table is empty, or has only a header.
[[nodiscard]] bool has_no_records(const io::TableHead& sample, const ReadOptions& options);

/// Whether the first record has only words, each of which occurs in no other record.
[[nodiscard]] bool resembles_header(const io::TableHead& sample);

/// Splits a comment line into the titles that it would have as a header.
[[nodiscard]] std::vector<std::string> split_comment_titles(std::string_view rest, char delimiter);

}  // namespace spiraltorch::read
