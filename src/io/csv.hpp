// The streaming CSV reader.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "io/delimiter.hpp"
#include "io/lines.hpp"
#include "io/table.hpp"
#include "spiraltorch/base/result_table.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {

/// Delimited text. Quoting follows RFC 4180 and may span lines; a quote inside an unquoted cell is
/// an ordinary character.
class CsvTable final : public Table {
 public:
  /// Detects from the first lines whatever the options do not specify, and honours Excel's "sep=;"
  /// line.
  CsvTable(LineReader lines, const TableOptions& options);
  /// Reuses the layout that the table `like` detected. It reads the same table again or, if `part`
  /// is set, a range of its records.
  CsvTable(LineReader lines, const CsvTable& like, bool part);

  bool next() override;
  [[nodiscard]] std::string_view format() const noexcept override { return "CSV"; }
  [[nodiscard]] char delimiter() const noexcept override { return layout_.delimiter; }
  [[nodiscard]] Place place() const noexcept override { return {lines_.number(), 0}; }
  [[nodiscard]] std::string_view record() const noexcept override { return lines_.line(); }

  /// The byte offsets of the current record and of the next one.
  [[nodiscard]] std::uint64_t offset() const noexcept { return lines_.offset(); }
  [[nodiscard]] std::uint64_t next_offset() const noexcept { return lines_.next_offset(); }
  [[nodiscard]] char line_end() { return lines_.end(); }

 private:
  /// A cell of a record with quotes, stored as the end offset of its text in `text_`.
  struct Part {
    std::size_t end;
    bool quoted;
  };

  [[nodiscard]] std::string_view head();
  void read_separator();
  [[nodiscard]] bool is_comment(std::string_view line);
  void split(std::string_view line);
  void split_quoted();
  void strip_guards();
  /// The characters that separate cells when runs of delimiters count as one.
  [[nodiscard]] std::string_view blanks() const noexcept { return of_numbers_ ? " \t" : " "; }
  [[nodiscard]] std::size_t first_cell(std::string_view line) const noexcept {
    return layout_.runs ? line.find_first_not_of(blanks()) : 0;
  }
  [[nodiscard]] std::size_t cell_end(std::string_view line, std::size_t begin) const noexcept;
  [[nodiscard]] std::size_t next_cell(std::string_view line, std::size_t end) const noexcept;
  [[nodiscard]] std::size_t opening_quote(std::size_t begin);
  [[nodiscard]] std::size_t take_quoted(std::size_t quote);
  [[nodiscard]] bool is_blank() const noexcept;
  /// Whether a line without values is a record of missing values, not a blank line.
  [[nodiscard]] bool is_empty_row(std::string_view line);
  [[nodiscard]] bool has_width(std::string_view line) const;
  void count_like_row() noexcept;

  LineReader lines_;
  Layout layout_;
  std::string comment_;
  char quote_ = '"';
  bool of_numbers_ = false;
  bool of_samples_ = false;
  bool begun_ = false;  // whether a record has been returned
  bool check_;
  bool is_guarded_;
  std::string text_;  // the unquoted cells of a record with quotes
  std::vector<Part> parts_;
  std::vector<std::string> unguarded_;  // by cell
};

// Writing CSV files, with quoting as in RFC 4180.

void put_quoted(std::string& out, std::string_view cell);

struct CsvStyle {
  char delimiter = ',';
  bool guard_formulas = false;
  /// Appends a non-empty text, quoted if the file's readers require it.
  void (*put_text)(std::string& out, std::string_view cell) = put_quoted;
  std::string (*number_text)(double) = to_text;
};
using PutText = std::function<void(std::string_view)>;

void put_row(std::string& out, const ResultTable::Row& row, const CsvStyle& style);
/// Passes the header and the rows to `put`, in chunks of bounded size.
void write_csv(const ResultTable& table, const CsvStyle& style, const PutText& put);
[[nodiscard]] std::string csv_text(const ResultTable& table, const CsvStyle& style);

}  // namespace spiraltorch::io
