// Reading the records of a table with named columns, with a look-ahead for type inference.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "data/table/times.hpp"
#include "io/carried_number.hpp"
#include "io/flat_table.hpp"
#include "io/table_head.hpp"

namespace spiraltorch::table {

/// Selects the columns of a data frame that will be read. Throws if a selected column has an
/// unsupported type.
template <class F>
void select_columns(io::Table& table, F&& wanted) {
  std::vector<std::size_t> places;
  for (std::size_t i = 0; i < table.names().size(); ++i) {
    const std::string& name = table.names()[i];
    if (!io::is_frame_index(name) && wanted(name)) places.push_back(i);
  }
  if (table.format() == "Arrow") table.only(places);
}

/// The generated name of a column whose header is blank.
[[nodiscard]] std::string name_of_column(std::size_t column);
/// Converts pandas' name for such a column, as "Unnamed: 0", to that name. Other names stay.
[[nodiscard]] std::string name_as_in_file(const std::string& name);

/// Type information that a data frame declares for a column, and that the cells' texts do not show.
struct DeclaredType {
  bool is_categorical = false;  ///< the column has unordered categories
  bool has_zone = false;        ///< the column has a time zone, and its cells' texts are in UTC
  TimeType time{};
};

/// The rows of an `io::FlatTable` below its header. The first records can be examined before
/// reading begins. Cells that a sparse row omits are "0".
class NamedRows {
 public:
  static constexpr std::size_t kMostSeen = std::size_t{1} << 16U;

  /// `most_columns` limits the number of columns in sparse rows, and `most_seen` the number of
  /// buffered records.
  NamedRows(const char* op, std::string path, std::unique_ptr<io::Table> table,
            std::int64_t most_columns, std::size_t most_seen = kMostSeen);

  // --- the first records ----------------------------------------------------------------------
  [[nodiscard]] std::size_t seen() const noexcept { return head_.rows(); }
  /// Whether the buffered records are the whole table.
  [[nodiscard]] bool complete() const noexcept { return head_.is_complete(); }
  /// A buffered cell without surrounding spaces; empty if it is missing.
  [[nodiscard]] std::string_view seen(std::size_t record, std::size_t column) const {
    const io::Cell cell = head_.cell(record, column);
    return io::carries_number(cell) ? print(cell, printed_seen_.emplace_back()) : text_of(cell);
  }
  /// Whether the file format stores the cell as a number, and not as text.
  [[nodiscard]] bool seen_number(std::size_t record, std::size_t column) const noexcept {
    return head_.cell(record, column).kind == io::Cell::Kind::number;
  }
  /// Whether a data frame stores the cell as a double with a fraction.
  [[nodiscard]] bool seen_fraction(std::size_t record, std::size_t column) const noexcept {
    return io::carries_number(head_.cell(record, column));
  }
  [[nodiscard]] std::size_t cells(std::size_t record) const noexcept { return head_.width(record); }
  [[nodiscard]] bool is_blank(std::size_t record) const noexcept;
  /// Returns whether a record is a leading comment: it begins like a comment, and only comments and
  /// blank records precede it.
  [[nodiscard]] bool is_remark(std::size_t record) const noexcept {
    return record < top() && !is_blank(record);
  }
  /// Returns the first record that is neither blank nor a leading comment, or `seen()` if there is
  /// none.
  [[nodiscard]] std::size_t top() const noexcept { return std::min(table_.preamble(), seen()); }

  // --- names ----------------------------------------------------------------------------------
  /// Whether the format itself names the columns.
  [[nodiscard]] bool has_names() const noexcept { return named_; }
  [[nodiscard]] bool sparse() const noexcept { return table_.is_sparse(); }
  /// Takes the column names from a record. Data rows begin after it.
  void take_names(std::size_t record);
  /// Names the columns "0", "1", and so on. Data rows begin at the record `first`.
  void number_columns(std::size_t first);
  /// Leaves out the rows that repeat the record with the names, if there is one.
  void skip_repeated_headers();
  [[nodiscard]] const std::vector<std::string>& names() const noexcept { return names_; }
  [[nodiscard]] DeclaredType declared(std::size_t column) const noexcept {
    return column < declared_.size() ? declared_[column] : DeclaredType{};
  }
  /// Returns the index of the first record that is a data row.
  [[nodiscard]] std::size_t first_row() const noexcept { return first_; }

  // --- rows -----------------------------------------------------------------------------------
  bool next();
  /// Skips the JSON keys that the buffered records lack, instead of refusing them.
  void ignore_new_keys() noexcept { table_.ignore_new_keys(); }
  /// A cell of the current row. The text is valid until the next call.
  [[nodiscard]] std::string_view operator[](std::size_t column) const {
    const io::Cell& cell = (*row_)[column];
    return io::carries_number(cell) ? print(cell, printed_) : text_of(cell);
  }
  /// The cell itself, which may carry its number.
  [[nodiscard]] const io::Cell& cell(std::size_t column) const noexcept { return (*row_)[column]; }
  /// Whether the format stores this cell of the current row as a number.
  [[nodiscard]] bool is_number(std::size_t column) const noexcept {
    return (*row_)[column].kind == io::Cell::Kind::number;
  }

  /// Describes a cell of the current row or of a buffered record, for messages: "penguins.csv, line
  /// 3, column 'island'".
  [[nodiscard]] std::string where(std::size_t column) const;
  [[nodiscard]] std::string where(std::size_t column, std::size_t record) const;
  /// Throws the FormatError "[op] penguins.csv, line 3, column 'island': message".
  [[noreturn]] void refuse(std::size_t column, std::string_view message) const;
  /// Throws a FormatError about the table as a whole.
  [[noreturn]] void refuse(std::string_view message) const { table_.fail_file(message); }
  [[nodiscard]] const char* op() const noexcept { return head_.op(); }
  /// Describes the location of a buffered record: "penguins.csv, line 3".
  [[nodiscard]] std::string where_is(std::size_t record) const {
    return table_.where_is(head_.line_number(record));
  }
  [[nodiscard]] char delimiter() const noexcept { return table_.delimiter(); }
  [[nodiscard]] std::string_view format() const noexcept { return table_.format(); }
  /// Warns of lines and sheets that the reader skipped. Call it after the last row.
  void warn_of_skipped() const;

 private:
  [[nodiscard]] std::string_view text_of(const io::Cell& cell) const noexcept {
    return cell.text.empty() && sparse() ? "0" : cell.text;
  }
  [[nodiscard]] static std::string_view print(const io::Cell& cell, std::string& storage);
  void check_width() const;

  io::FlatTable table_;
  io::TableHead head_;
  const io::Table* row_ = &head_;  // the table that holds the current row: `head_` or `table_`
  std::vector<std::string> names_;
  std::vector<DeclaredType> declared_;  // empty for a source without types
  bool named_;
  std::size_t first_ = 0;
  io::Titles header_;  // the record with the names, or empty
  bool skips_headers_ = false;
  std::int64_t repeated_headers_ = 0;
  mutable std::deque<std::string> printed_seen_;  // the texts of carried numbers
  mutable std::string printed_;
};

// Finding the header of a table for training.

/// Finds the header record, if any, and sets the column names. `wanted` are names that the caller
/// expects. Returns whether there is a header.
bool find_titles(NamedRows& rows, std::span<const std::string> wanted,
                 const std::optional<bool>& header);

/// Returns the index of the named column. Throws `out_of_range` for an unknown name.
[[nodiscard]] std::size_t place_of(const NamedRows& rows, const std::string& name,
                                   const char* what);

}  // namespace spiraltorch::table
