// The streaming reader of one worksheet, and the conversion of its stored values to text.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/archive_reader.hpp"
#include "io/table.hpp"
#include "io/workbook_parts.hpp"
#include "io/xml.hpp"

namespace spiraltorch::io {

constexpr std::size_t kMostSheetColumns = 16384;  // Excel's limit

struct SheetPosition {
  std::size_t column = kMostSheetColumns;
  std::int64_t row = 0;
};
/// Parses a cell reference: "AB12" is column 27, counted from 0, and row 12. An invalid column
/// becomes `kMostSheetColumns`.
[[nodiscard]] SheetPosition sheet_position(std::string_view reference);

/// Rounds a stored number to the 15 digits that Excel shows: "0.30000000000000004" becomes "0.3",
/// and "1.0" becomes "1". Integers and other text are unchanged.
[[nodiscard]] std::string shown_number(std::string_view stored);

/// Converts a serial date to ISO 8601: "2020-01-31", "10:30:00" or "2020-01-31T10:30:00". Nothing
/// if it is not a valid date.
[[nodiscard]] std::optional<std::string> date_text(std::string_view stored, bool from_1904);

/// Converts a number of days to a duration: "1.5" becomes "36:00:00". Nothing for other text.
[[nodiscard]] std::optional<std::string> duration_text(std::string_view stored);

/// A vertical range of merged cells. Only the first cell stores the value.
struct MergedCells {
  std::size_t column = 0;
  std::int64_t first = 0;  ///< the range's first and last row
  std::int64_t last = 0;
  Cell::Kind kind = Cell::Kind::null;  ///< the value's kind, once it is known
  std::string text{};
};

/// Reads the merged ranges, which follow a sheet's rows, sorted by first row. Ranges within one row
/// are titles, and are skipped.
[[nodiscard]] std::vector<MergedCells> read_merged(const Archive& archive, std::size_t file,
                                                   const TableOptions& options);

/// Yields the rows while it parses the XML. Rows without a value are skipped, unless
/// `TableOptions::of_samples` is set and they lie between others.
class SheetTable final : public Table, private XmlEvents {
 public:
  /// The table shares the ownership of `shared` and of the archive's bytes.
  SheetTable(const Archive& archive, std::size_t file, std::shared_ptr<const SharedParts> shared,
             const TableOptions& options, std::vector<MergedCells> merged = {});

  bool next() override;
  [[nodiscard]] std::string_view format() const noexcept override { return "Excel"; }
  /// The row's number in the sheet.
  [[nodiscard]] Place place() const noexcept override { return {current_line_, 0}; }

  /// Counts other content of the workbook, for the report.
  void leave_out(const char* what, std::int64_t count);

  /// A sheet of the same workbook, which can be opened repeatedly.
  struct Sheet {
    std::string name;
    std::function<std::unique_ptr<SheetTable>()> open;
  };
  /// This sheet and the other visible ones with content, unless the option `part` chose this one.
  std::vector<Sheet> sheets;

 private:
  struct Value {
    std::size_t column;
    Cell::Kind kind;
    std::string_view shared;  // a shared string; otherwise the text is in the row's buffer
    std::size_t begin;
    std::size_t size;
  };
  struct Row {
    std::int64_t line = 0;
    std::string text{};
    std::vector<Value> values{};
  };

  /// Whether another row follows.
  [[nodiscard]] bool has_more();
  void begin(XmlName name, const XmlAttributes& attributes) override;
  void end(XmlName name) override;
  void text(std::string_view piece) override;

  [[nodiscard]] static std::string_view text_of(const Row& row, const Value& value);
  /// Copies into the finished row the values of merged ranges that began above it.
  void fill_merged();
  void begin_row(const XmlAttributes& attributes);
  void begin_cell(const XmlAttributes& attributes);
  void end_cell();
  void add(Cell::Kind kind, std::string_view own, std::string_view shared = {});
  [[nodiscard]] std::string_view shared_string() const;
  [[noreturn]] void refuse_cell(std::string_view got, std::string_view expected) const;

  std::shared_ptr<const SharedParts> shared_;
  std::vector<MergedCells> merged_;
  std::size_t begun_ = 0;          // number of merged ranges that have begun
  std::vector<std::size_t> open_;  // the merged ranges that include the row being parsed
  std::size_t longest_;
  XmlReader reader_;
  std::vector<Row> rows_;  // a reused buffer: the finished rows, then the one being parsed
  std::size_t count_ = 0;  // number of finished rows
  std::size_t at_ = 0;     // one past the current row
  bool finished_ = false;
  bool yields_empty_rows_;
  std::int64_t current_line_ = 0;

  std::int64_t line_ = 0;  // the number of the row being parsed
  std::size_t column_ = 0;
  std::int64_t errors_ = 0;
  std::uint64_t gaps_ = 0;  // empty and merged cells so far; see `kMostGaps` in `add`
  char type_ = 'n';         // the first letter of the cell's type; 'i' for an inline string
  std::size_t style_ = 0;
  std::string value_;
  bool data_ = false;    // inside <sheetData>
  bool taken_ = false;   // inside a cell's value
  bool spoken_ = false;  // inside a phonetic annotation
};

}  // namespace spiraltorch::io
