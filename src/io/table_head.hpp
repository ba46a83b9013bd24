#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "io/table.hpp"

/// The beginning of a table, for all readers: a buffer of its first records, the search for the
/// header below title rows, and the lookup of columns by name or number.
namespace spiraltorch::io {

/// A text without white space around it, no-break and zero-width spaces included.
[[nodiscard]] std::string_view stripped(std::string_view text) noexcept;

/// The first records of a table. They are examined before reading begins and then replayed, so that
/// the file is read once.
class TableHead final : public Table {
 public:
  TableHead(const char* op, std::string path, Errc code, Table& table);

  /// Puts the record at hand of another table before the first.
  void begin_with(const Table& table);

  /// Puts the comment of another table above the first record.
  void head_with(std::string comment) { skipped_.heading = std::move(comment); }

  bool next() override;
  /// The next record is that with this number.
  void rewind(std::size_t row = 0) noexcept { at_ = std::min(row, rows_.size()); }
  /// Goes to the next record: of these first ones, then of `rest`, the table that they came from.
  /// Returns whichever of the two holds it; null at the end.
  [[nodiscard]] const Table* next_in(Table& rest) {
    if (next()) return this;
    return rest.next() ? &rest : nullptr;
  }
  [[nodiscard]] std::string_view format() const noexcept override { return format_; }
  [[nodiscard]] char delimiter() const noexcept override { return delimiter_; }
  [[nodiscard]] Place place() const noexcept override;
  [[nodiscard]] std::string_view record() const noexcept override;

  [[nodiscard]] std::size_t rows() const noexcept { return rows_.size(); }
  /// Cells of a record without white space around them; empty where there is no value.
  [[nodiscard]] std::string_view value(std::size_t row, std::size_t column) const noexcept;
  [[nodiscard]] std::vector<std::string> values(std::size_t row) const {
    return {rows_[row].values.begin(), rows_[row].values.end()};
  }
  /// The same with the white space.
  [[nodiscard]] std::string_view untrimmed(std::size_t row, std::size_t column) const noexcept {
    return column < width(row) ? rows_[row].cells[column].text : std::string_view{};
  }
  [[nodiscard]] std::string_view line(std::size_t row) const noexcept { return rows_[row].record; }
  /// Whether a cell holds a list or an object.
  [[nodiscard]] bool nested(std::size_t row, std::size_t column) const noexcept;
  [[nodiscard]] std::size_t width(std::size_t row) const noexcept {
    return rows_[row].cells.size();
  }
  /// Most cells that a record has.
  [[nodiscard]] std::size_t columns() const noexcept { return columns_; }
  /// A lookup whose errors are those of `refuse_file`.
  [[nodiscard]] std::size_t find_column(
      const std::vector<std::string>& titles, std::string_view what,
      const std::variant<std::int64_t, std::string>& column) const;
  [[nodiscard]] const std::string& path() const noexcept { return path_; }
  /// Throws the FormatError "[op] PATH: got X, expected Y", of the file as a whole.
  [[noreturn]] void refuse_file(std::string_view got, std::string_view expected) const;
  /// The same with a message of its own: "[op] PATH: MESSAGE".
  [[noreturn]] void fail_file(std::string_view message) const;
  [[nodiscard]] const char* op() const noexcept { return op_; }

 private:
  struct Row {
    std::vector<Cell> cells;
    std::vector<std::string_view> values;
    std::string_view record;
    Place place;
  };
  void keep(const Table& table);

  std::deque<std::string> texts_;  // what the rows' views show, one a row
  std::vector<Row> rows_;
  std::size_t columns_ = 0;
  std::size_t at_ = 0;
  std::string format_;
  char delimiter_ = 0;
};

using Titles = std::vector<std::string>;

/// The number of the first record that `is_header` accepts, below at most 50 title rows. Records
/// without a value do not count. `cells_of` is called with 0, 1, 2 … and returns nothing at the
/// end.
[[nodiscard]] std::optional<std::size_t> find_header(
    const std::function<std::optional<Titles>(std::size_t row)>& cells_of,
    const std::function<bool(std::size_t row, const Titles& cells)>& is_header);

/// The usual test of a header: whether it has all the columns that the caller wants.
[[nodiscard]] bool has_titles(const Titles& cells, std::span<const std::string> wanted);

struct FoundHeader {
  Titles titles;
  Titles untrimmed;
  std::size_t row = 0;  ///< records above it
};
/// The same search in a stream, from the record at hand on. It stops at the header, and warns of
/// title rows. If no record has the wanted columns, the result is the first record.
[[nodiscard]] FoundHeader read_header(const char* op, Table& table, Titles wanted);

/// Finds columns by name or number. The error lists the titles and suggests a near one.
struct ColumnLookup {
  const char* op;
  const Titles& titles;
  std::size_t width = 0;  ///< columns that can be given by number
  Errc code = Errc::out_of_range;
  bool format_error = false;  ///< whether the error is a FormatError
  bool unique = false;        ///< whether a repeated title is an error; else the first one is taken

  /// `what` is the argument's name in messages.
  [[nodiscard]] std::size_t find(std::string_view what,
                                 const std::variant<std::int64_t, std::string>& column) const;
};

}  // namespace spiraltorch::io
