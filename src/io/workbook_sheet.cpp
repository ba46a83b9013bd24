#include "io/workbook_sheet.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/shown.hpp"
#include "base/strings.hpp"
#include "io/workbook_values.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {
namespace {

TableOptions sheet_options(const TableOptions& given) {
  TableOptions out;  // the caller's encoding does not apply, since XML declares its own
  out.code = given.code;
  return out;
}

template <class T>
T whole_value(std::string_view digits, T otherwise) {
  T out = 0;
  const auto end = std::from_chars(digits.data(), digits.data() + digits.size(), out).ptr;
  return digits.empty() || end != digits.data() + digits.size() ? otherwise : out;
}

}  // namespace

SheetTable::SheetTable(const Archive& archive, std::size_t file,
                       std::shared_ptr<const SharedParts> shared, const TableOptions& options,
                       std::vector<MergedCells> merged)
    : shared_(std::move(shared)),
      merged_(std::move(merged)),
      longest_(options.longest),
      reader_(archive.bytes().op, archive.path_of(file), archive.open(file), sheet_options(options),
              *this),
      rows_(1),
      yields_empty_rows_(options.of_samples) {
  op_ = archive.bytes().op;
  path_ = archive.bytes().path;
  code_ = options.code;
}

void SheetTable::leave_out(const char* what, std::int64_t count) {
  if (count > 0) skipped_.others.emplace_back(what, count);
}

bool SheetTable::has_more() {
  while (at_ == count_ && !finished_) {
    std::swap(rows_[0], rows_[count_]);  // the row that is being parsed
    at_ = count_ = 0;
    finished_ = !reader_.next();
    if (finished_) leave_out("cells with an error", errors_);
  }
  return at_ < count_;
}

std::string_view SheetTable::text_of(const Row& row, const Value& value) {
  return value.shared.data() != nullptr
             ? value.shared
             : std::string_view(row.text).substr(value.begin, value.size);
}

bool SheetTable::next() {
  cells_.clear();
  if (!has_more()) return false;
  constexpr std::int64_t kMostRows = std::int64_t{1} << 20;  // Excel's limit
  const Row& row = rows_[at_];
  if (yields_empty_rows_ && row.line <= kMostRows && current_line_ > 0 &&
      row.line > current_line_ && row.line - current_line_ > 1) {
    ++current_line_;  // a sheet does not store its empty rows
    return true;
  }
  ++at_;
  current_line_ = row.line;
  for (const Value& value : row.values) {
    if (value.column >= cells_.size())
      cells_.resize(value.column + 1, {{}, Cell::Kind::null, false});
    Cell& cell = cells_[value.column];
    cell.kind = value.kind;
    cell.text = text_of(row, value);
  }
  return true;
}

void SheetTable::begin(XmlName name, const XmlAttributes& attributes) {
  if (name.local == "sheetData") data_ = true;
  if (!data_) return;
  if (name.local == "row") begin_row(attributes);
  if (name.local == "c") begin_cell(attributes);
  if (name.local == "rPh") spoken_ = true;
  taken_ = name.local == "v" || (name.local == "t" && !spoken_);
}

void SheetTable::text(std::string_view piece) {
  if (!taken_) return;
  if (value_.size() + piece.size() > longest_) {
    refuse_cell(spiraltorch::text("a cell of more than ", longest_, " bytes"), "a shorter one");
  }
  value_.append(piece);
}

void SheetTable::end(XmlName name) {
  taken_ = false;
  if (!data_) return;
  if (name.local == "rPh") spoken_ = false;
  if (name.local == "c") end_cell();
  if (name.local == "sheetData") data_ = false;
  if (name.local != "row") return;
  fill_merged();
  if (rows_[count_].values.empty()) {
    ++skipped_.blank;
  } else if (++count_ == rows_.size()) {
    rows_.emplace_back();
  }
}

// An otherwise empty row stays empty.
void SheetTable::fill_merged() {
  const Row& row = rows_[count_];
  if (row.values.empty()) return;
  for (; begun_ < merged_.size() && merged_[begun_].first <= line_; ++begun_) {
    open_.push_back(begun_);
  }
  std::erase_if(open_, [this](std::size_t i) { return merged_[i].last < line_; });
  for (const std::size_t i : open_) {
    MergedCells& cells = merged_[i];
    gaps_ += row.values.size();
    const auto own = std::find_if(row.values.begin(), row.values.end(),
                                  [&](const Value& value) { return value.column == cells.column; });
    if (own != row.values.end()) {
      if (cells.first == line_) {
        cells.kind = own->kind;
        cells.text = text_of(row, *own);
      }
    } else if (!cells.text.empty()) {
      column_ = cells.column;
      add(cells.kind, cells.text);
    }
  }
}

void SheetTable::begin_row(const XmlAttributes& attributes) {
  line_ = whole_value(attributes.value("r"), line_ + 1);
  column_ = 0;
  Row& row = rows_[count_];
  row.line = line_;
  row.text.clear();
  row.values.clear();
}

void SheetTable::begin_cell(const XmlAttributes& attributes) {
  const std::string_view type = attributes.value("t");
  const std::string_view place = attributes.value("r");
  if (!place.empty()) column_ = sheet_position(place).column;
  if (column_ >= kMostSheetColumns) {
    refuse_cell(spiraltorch::text("a cell in column ", column_ + 1), "one of 16384 columns");
  }
  // Types: b, d, e, n, s (a shared text), str (a formula's) and inlineStr.
  type_ = type.empty() ? 'n' : type == "str" ? 'i' : type[0];
  style_ = whole_value(attributes.value("s"), std::size_t{0});
  value_.clear();
}

void SheetTable::end_cell() {
  if (type_ != 'i') value_ = std::string(strip(value_));
  if (type_ == 'e') {
    ++errors_;
  } else if (!value_.empty()) {
    if (type_ == 's') {
      add(Cell::Kind::text, {}, shared_string());
    } else if (type_ == 'b') {
      add(Cell::Kind::truth, value_ == "1" || value_ == "true" ? "true" : "false");
    } else if (type_ == 'i' || type_ == 'd') {
      add(Cell::Kind::text, without_escapes(value_));
    } else {
      const auto& styles = shared_->styles;
      const NumberStyle style = style_ < styles.size() ? styles[style_] : NumberStyle::plain;
      std::optional<std::string> time;
      if (style == NumberStyle::date) time = date_text(value_, shared_->from_1904);
      if (style == NumberStyle::duration) time = duration_text(value_);
      add(time ? Cell::Kind::text : Cell::Kind::number, time ? *time : shown_number(value_));
    }
  }
  ++column_;
}

std::string_view SheetTable::shared_string() const {
  const SharedStrings& strings = shared_->strings;
  const std::size_t number = whole_value(value_, strings.size());
  if (number < strings.size()) return strings[number];
  refuse_cell(spiraltorch::text("text ", shown(value_), " of ", strings.size()),
              "the number of one that the workbook holds");
}

// Limits the empty cells between values, since a few bytes of XML can imply many.
void SheetTable::add(Cell::Kind kind, std::string_view own, std::string_view shared) {
  constexpr std::uint64_t kMostGaps = std::uint64_t{1} << 28;
  Row& row = rows_[count_];
  if (own.empty() && shared.empty()) return;
  const std::size_t before = row.values.empty() ? 0 : row.values.back().column + 1;
  if (column_ > before) gaps_ += column_ - before;
  if (gaps_ > kMostGaps)
    refuse_cell("cells far apart, row after row", "a table without such empty ranges");
  if (row.text.size() + own.size() > longest_) {
    refuse_cell(spiraltorch::text("a row of more than ", longest_, " bytes"), "a shorter one");
  }
  row.values.push_back({column_, kind, shared, row.text.size(), own.size()});
  row.text.append(own);
}

void SheetTable::refuse_cell(std::string_view got, std::string_view expected) const {
  throw FormatError(op_,
                    spiraltorch::text(path_, path_.empty() ? "" : ", ", "line ", line_, ": got ",
                                      got, ", expected ", expected),
                    code_);
}

}  // namespace spiraltorch::io
