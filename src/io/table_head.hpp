#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#include "io/table.hpp"

/// The beginning of a table, for all readers: a buffer of its first records, the search for the
/// header below title rows, and the lookup of columns by name or number.
namespace spiraltorch::io {

/// Strips surrounding white space, including no-break and zero-width spaces.
[[nodiscard]] std::string_view stripped(std::string_view text) noexcept;

/// The maximum number of records and bytes that a `TableHead` buffers.
struct HeadSize {
  std::size_t rows = 1000;
  std::size_t bytes = std::size_t{1} << 20;
};

/// The first records of a table. They are examined before reading begins and then replayed, so that
/// the file is read once.
class TableHead final : public Table {
 public:
  TableHead(const char* op, std::string path, Errc code, Table& table, HeadSize size = {});

  /// Inserts another table's current record before the first record.
  void begin_with(const Table& table);

  /// Removes the records from `first` on that repeat this header, and returns their number.
  std::int64_t remove_headers(std::size_t first, const std::vector<std::string>& titles);

  /// Sets the comment that precedes the first record.
  void head_with(std::string comment) { skipped_.heading = std::move(comment); }

  bool next() override;
  /// Makes `row` the next record.
  void rewind(std::size_t row = 0) noexcept { at_ = std::min(row, rows_.size()); }
  /// Advances through the buffered records, and then through `rest`, the table that they came from.
  /// Returns the table that holds the record, or null at the end.
  [[nodiscard]] const Table* next_in(Table& rest) {
    if (next()) return this;
    return !is_complete_ && rest.next() ? &rest : nullptr;
  }
  [[nodiscard]] std::string_view format() const noexcept override { return format_; }
  [[nodiscard]] char delimiter() const noexcept override { return delimiter_; }
  [[nodiscard]] Place place() const noexcept override {
    return at_ == 0 ? Place{} : rows_[at_ - 1].place;
  }
  [[nodiscard]] std::string_view record() const noexcept override {
    return at_ == 0 ? std::string_view{} : line(at_ - 1);
  }

  [[nodiscard]] std::size_t rows() const noexcept { return rows_.size(); }
  /// Whether the table has no further records.
  [[nodiscard]] bool is_complete() const noexcept { return is_complete_; }
  /// A cell of a record; `absent` beyond its width.
  [[nodiscard]] Cell cell(std::size_t row, std::size_t column) const noexcept;
  /// A cell's text without surrounding white space; empty if it has no value.
  [[nodiscard]] std::string_view value(std::size_t row, std::size_t column) const noexcept;
  [[nodiscard]] std::vector<std::string> values(std::size_t row) const;
  /// A cell's text with its white space.
  [[nodiscard]] std::string_view untrimmed(std::size_t row, std::size_t column) const noexcept {
    return cell(row, column).text;
  }
  [[nodiscard]] std::string_view line(std::size_t row) const noexcept {
    return std::string_view(rows_[row].text).substr(0, rows_[row].record);
  }
  [[nodiscard]] std::int64_t line_number(std::size_t row) const noexcept {
    return rows_[row].place.line;
  }
  /// Whether a cell holds a list or an object.
  [[nodiscard]] bool nested(std::size_t row, std::size_t column) const noexcept {
    return cell(row, column).kind == Cell::Kind::nested;
  }
  [[nodiscard]] std::size_t width(std::size_t row) const noexcept {
    return rows_[row].cells.size();
  }
  /// The width of the widest record.
  [[nodiscard]] std::size_t columns() const noexcept { return columns_; }
  /// Finds a column by name or number, and reports errors through `refuse_file`.
  [[nodiscard]] std::size_t find_column(
      const std::vector<std::string>& titles, std::string_view what,
      const std::variant<std::int64_t, std::string>& column) const;
  [[nodiscard]] const std::string& path() const noexcept { return path_; }
  /// Throws the FormatError "[op] PATH: got X, expected Y" for the file as a whole.
  [[noreturn]] void refuse_file(std::string_view got, std::string_view expected) const;
  [[nodiscard]] const char* op() const noexcept { return op_; }

 private:
  struct StoredCell {
    std::uint32_t end;  // the cell's end offset in the row's text
    Cell::Kind kind;
    bool quoted;
  };
  struct Row {
    explicit Row(const Table& table);

    std::string text;  // the raw record, then the texts of all cells
    std::size_t record;
    std::vector<StoredCell> cells;
    Place place;
  };

  std::vector<Row> rows_;
  bool is_complete_ = false;
  std::size_t columns_ = 0;
  std::size_t at_ = 0;
  std::string format_;
  char delimiter_ = 0;
};

using Titles = std::vector<std::string>;

/// Returns whether the table's current record repeats the header, as in files that were
/// concatenated. `titles` must be stripped.
[[nodiscard]] bool repeats_header(const Table& record, const Titles& titles);
/// Returns whether a row of samples that equals this header is surely no sample. It could be one
/// under a single title, or under titles such as "0" and "1".
[[nodiscard]] bool is_distinct_header(const Titles& titles);

/// Returns the index of the first record that `is_header` accepts, after at most 50 title rows.
/// Blank records do not count towards that limit. `cells_of` is called with 0, 1, 2 … and must
/// return nullopt at the end.
[[nodiscard]] std::optional<std::size_t> find_header(
    const std::function<std::optional<Titles>(std::size_t row)>& cells_of,
    const std::function<bool(std::size_t row, const Titles& cells)>& is_header);

/// Returns whether a record has all the wanted column names. This is the usual test for a header.
[[nodiscard]] bool has_titles(const Titles& cells, std::span<const std::string> wanted);

/// Returns the first column with this name, or else the only column whose name matches when case is
/// ignored.
[[nodiscard]] std::optional<std::size_t> find_title(const Titles& titles, const std::string& name);

/// Does the same for many names, each in constant time.
class TitleIndex {
 public:
  explicit TitleIndex(const Titles& titles);
  [[nodiscard]] std::optional<std::size_t> find(const std::string& name) const;
  /// Returns the columns that have exactly this name.
  [[nodiscard]] std::span<const std::size_t> named(const std::string& name) const;

 private:
  std::unordered_map<std::string, std::vector<std::size_t>> exact_, small_;
};

struct FoundHeader {
  Titles titles;
  Titles untrimmed;
  std::size_t row = 0;  ///< number of records above it
};
/// Searches a stream for the header, from the current record on, and warns of title rows. If no
/// record has the wanted columns, the result is the first record.
[[nodiscard]] FoundHeader read_header(const char* op, Table& table, Titles wanted);

/// Finds columns by name or number. The error for an unknown column lists the names and suggests a
/// similar one.
struct ColumnLookup {
  const char* op;
  const Titles& titles;
  std::size_t width = 0;  ///< the number of columns that can be selected by index
  Errc code = Errc::out_of_range;
  bool format_error = false;  ///< whether the error is a FormatError
  bool unique = false;        ///< whether a repeated title is an error; else the first one is taken
  mutable std::optional<TitleIndex> index{};  ///< made for the first name

  /// `what` is the argument's name in messages.
  [[nodiscard]] std::size_t find(std::string_view what,
                                 const std::variant<std::int64_t, std::string>& column) const;
};

}  // namespace spiraltorch::io
