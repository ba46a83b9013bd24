#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "io/table.hpp"

namespace spiraltorch {
class Json;
}

namespace spiraltorch::table {

/// Whether pandas has put its index there, which nobody named: a filtered frame has one.
[[nodiscard]] inline bool is_frame_index(std::string_view name) noexcept {
  return name.starts_with("__index_level_");
}

/// Says which columns of a data frame will be read: one of a type that no cell has is refused.
template <class F>
void ask_for(io::Table& table, F&& wanted) {
  std::vector<std::size_t> places;
  for (std::size_t i = 0; i < table.names().size(); ++i) {
    const std::string& name = table.names()[i];
    if (!is_frame_index(name) && wanted(name)) places.push_back(i);
  }
  if (table.format() == "Arrow") table.only(places);
}

/// What a column is called whose name is blank.
[[nodiscard]] std::string name_of_place(std::size_t column);

/// The records of a table whose columns have names. The first ones are looked at before reading
/// begins, then given once more, so that the file is read once.
///
/// Objects within JSON become columns "size.w", lists "size.0". Sparse rows ("1 3:0.5") have the
/// columns "label" and "1", "2", …; what they leave out is 0.
class NamedRows {
 public:
  /// `most_columns`: of sparse rows.
  NamedRows(const char* op, std::string path, std::unique_ptr<io::Table> table,
            std::int64_t most_columns);

  // --- the first records ----------------------------------------------------------------------
  [[nodiscard]] std::size_t seen() const noexcept { return begins_.size() - 1; }
  /// Whether these are all.
  [[nodiscard]] bool complete() const noexcept { return complete_; }
  /// A cell without blanks around it; empty: a gap.
  [[nodiscard]] std::string_view seen(std::size_t record, std::size_t column) const noexcept;
  /// Whether the cell is a number by its format, not as someone writes one.
  [[nodiscard]] bool seen_number(std::size_t record, std::size_t column) const noexcept {
    return column < cells(record) && numbers_[begins_[record] + column];
  }
  [[nodiscard]] std::size_t cells(std::size_t record) const noexcept;
  [[nodiscard]] bool is_blank(std::size_t record) const noexcept {
    return ends_[begins_[record]] == ends_[begins_[record + 1]];
  }
  /// Whether it begins as a comment does, and only such records and blank ones come before it.
  [[nodiscard]] bool is_remark(std::size_t record) const noexcept {
    return record < top_ && !is_blank(record);
  }
  /// The first record that is neither blank nor a remark; `seen()` if there is none.
  [[nodiscard]] std::size_t top() const noexcept { return top_; }

  // --- names ----------------------------------------------------------------------------------
  /// Whether the format itself names the columns.
  [[nodiscard]] bool has_names() const noexcept { return named_; }
  [[nodiscard]] bool sparse() const noexcept { return sparse_; }
  /// Takes the names from a record; rows begin behind it.
  void take_names(std::size_t record);
  /// The names are "0", "1", …; rows begin at that record.
  void number_columns(std::size_t first);
  [[nodiscard]] const std::vector<std::string>& names() const noexcept { return names_; }
  /// The first record that is a row.
  [[nodiscard]] std::size_t first_row() const noexcept { return first_; }

  // --- rows -----------------------------------------------------------------------------------
  bool next();
  [[nodiscard]] std::string_view operator[](std::size_t column) const noexcept {
    return column < row_.size() ? row_[column].text : std::string_view(sparse_ ? "0" : "");
  }
  /// As `seen_number`.
  [[nodiscard]] bool is_number(std::size_t column) const noexcept {
    return column < row_.size() && row_[column].number;
  }

  /// "penguins.csv, line 3, column 'island'"; of the row at hand, or of a record among the first.
  [[nodiscard]] std::string where(std::size_t column) const;
  [[nodiscard]] std::string where(std::size_t column, std::size_t record) const;
  /// Throws the FormatError "[op] penguins.csv, line 3, column 'island': message".
  [[noreturn]] void refuse(std::size_t column, std::string_view message) const;
  /// The same of the table as a whole.
  [[noreturn]] void refuse(std::string_view message) const;
  [[nodiscard]] const char* op() const noexcept { return op_; }
  /// "penguins.csv, line 3" of a record among the first.
  [[nodiscard]] std::string where_is(std::size_t record) const { return place(lines_[record]); }
  [[nodiscard]] char delimiter() const noexcept { return table_->delimiter(); }
  [[nodiscard]] std::string_view format() const noexcept { return table_->format(); }
  /// After the last row: warns of lines and sheets that the reader left out.
  void warn_of_skipped() const;

 private:
  struct Value {
    std::string_view text{};
    bool number = false;  // by the format
  };
  [[nodiscard]] Value value_of(std::size_t cell) const;
  [[nodiscard]] bool advance();
  [[nodiscard]] bool fetch();
  void look_at_top();
  void keep();
  void fetch_sparse(std::string_view record);
  void fetch_aligned(std::string_view record);
  void fetch_named();
  void put(const std::string& name, Value value);
  void put_nested(const std::string& name, const Json& value);
  void check_width();
  [[nodiscard]] std::string place(std::int64_t line) const;

  const char* op_;
  std::string path_;
  std::unique_ptr<io::Table> table_;
  std::size_t most_columns_;
  bool named_ = false;
  bool sparse_ = false;
  bool aligned_ = false;  // blanks and tabs, however many, stand between cells
  bool complete_ = false;
  bool begun_ = false;    // `top_` is known
  bool pending_ = false;  // the table's record waits for the empty rows above it
  std::size_t top_ = 0;
  std::size_t width_ = 0;  // most cells of a record

  // The first records: texts one after the other, the end of each cell and whether it is a number,
  // the first cell of each.
  std::string texts_;
  std::vector<std::size_t> ends_{0};
  std::vector<bool> numbers_;
  std::vector<std::size_t> begins_{0};
  std::vector<std::int64_t> lines_;

  std::vector<std::string> names_;
  std::unordered_map<std::string, std::size_t> places_;
  std::size_t first_ = 0;
  std::size_t at_ = 0;  // the next of the first records

  std::vector<Value> row_;
  std::deque<std::string> nested_;  // texts that the record at hand does not have itself
  std::int64_t line_ = 0;
};

}  // namespace spiraltorch::table
