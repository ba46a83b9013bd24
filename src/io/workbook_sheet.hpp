#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "io/table.hpp"
#include "io/workbook_merged.hpp"
#include "io/workbook_parts.hpp"
#include "io/xml.hpp"

namespace spiraltorch::io {

/// Yields the rows while it parses the XML. Rows without a value are skipped, unless
/// `TableOptions::of_samples` is set and they lie between others.
class SheetTable final : public Table, private XmlEvents {
 public:
  /// `shared` outlives the table with `archive`'s bytes.
  SheetTable(const Archive& archive, std::size_t file, std::shared_ptr<const SharedParts> shared,
             const TableOptions& options, std::vector<MergedCells> merged = {});

  bool next() override;
  [[nodiscard]] std::string_view format() const noexcept override { return "Excel"; }
  /// The sheet's own number of the row.
  [[nodiscard]] Place place() const noexcept override { return {current_line_, 0}; }

  /// Counts what the workbook holds besides.
  void leave_out(const char* what, std::int64_t count);

 private:
  struct Value {
    std::size_t column;
    Cell::Kind kind;
    std::string_view shared;  // a text of the workbook; else it is the row's own
    std::size_t begin;
    std::size_t size;
  };
  struct Row {
    std::int64_t line = 0;
    std::string text{};
    std::vector<Value> values{};
  };

  /// Whether there is a row to come.
  [[nodiscard]] bool has_more();
  void begin(XmlName name, const XmlAttributes& attributes) override;
  void end(XmlName name) override;
  void text(std::string_view piece) override;

  [[nodiscard]] static std::string_view text_of(const Row& row, const Value& value);
  /// Gives the row that ends the values of merged cells that began above.
  void fill_merged();
  void begin_row(const XmlAttributes& attributes);
  void begin_cell(const XmlAttributes& attributes);
  void end_cell();
  void add(Cell::Kind kind, std::string_view own, std::string_view shared = {});
  [[nodiscard]] std::string_view shared_string() const;
  [[noreturn]] void refuse_cell(std::string_view got, std::string_view expected) const;

  std::shared_ptr<const SharedParts> shared_;
  std::vector<MergedCells> merged_;
  std::size_t begun_ = 0;          // of them
  std::vector<std::size_t> open_;  // those that reach the row that is being read
  std::size_t longest_;
  XmlReader reader_;
  std::vector<Row> rows_;  // used again and again: those read, then the one that is being read
  std::size_t count_ = 0;  // of those read
  std::size_t at_ = 0;     // behind the row at hand
  bool finished_ = false;
  bool yields_empty_rows_;
  std::int64_t current_line_ = 0;

  std::int64_t line_ = 0;  // of the row that is being read
  std::size_t column_ = 0;
  std::int64_t errors_ = 0;
  std::uint64_t gaps_ = 0;  // cells between those with a value, and looks at merged ones
  char type_ = 'n';  // of the cell: its type's first letter, 'i' for a text that it holds itself
  std::size_t style_ = 0;
  std::string value_;
  bool data_ = false;    // within the sheet's rows
  bool taken_ = false;   // within a cell's value
  bool spoken_ = false;  // within what says how a text is pronounced
};

}  // namespace spiraltorch::io
