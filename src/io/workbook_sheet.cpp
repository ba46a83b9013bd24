#include "io/workbook_sheet.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cmath>
#include <utility>

#include "base/shown.hpp"
#include "base/strings.hpp"
#include "io/number.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {
namespace {

constexpr double kLastSheetDay = 2958466;  // the serial number of 1 January 10000
constexpr std::int64_t kSheetDay = 86400, kSheetHour = 3600, kSheetMinute = 60;

std::string two_digits(std::int64_t number) {
  return {static_cast<char>('0' + number / 10), static_cast<char>('0' + number % 10)};
}

std::string clock_text(std::int64_t seconds) {
  return text(seconds < 10 * kSheetHour ? "0" : "", seconds / kSheetHour, ':',
              two_digits(seconds / kSheetMinute % 60), ':', two_digits(seconds % kSheetMinute));
}

class MergedEvents final : public XmlEvents {
 public:
  void begin(XmlName name, const XmlAttributes& attributes) override {
    if (name.local != "mergeCell") return;
    const std::string_view range = attributes.value("ref");  // "A2:B4"
    const std::size_t sign = std::min(range.find(':'), range.size());
    const SheetPosition first = sheet_position(range.substr(0, sign));
    const SheetPosition last = sheet_position(range.substr(std::min(sign + 1, range.size())));
    if (first.row < last.row) found.push_back({first.column, first.row, last.row});
  }

  std::vector<MergedCells> found;
};

// Searches a sheet's raw bytes for a word. This avoids parsing the XML for merged cells, which few
// sheets have.
bool has_word(ByteSource& bytes, std::string_view word) {
  std::string seen;
  for (std::string_view piece = bytes.next(); !piece.empty(); piece = bytes.next()) {
    seen.append(piece);
    if (seen.find(word) != std::string::npos) return true;
    seen.erase(0, seen.size() - std::min(seen.size(), word.size()));
  }
  return false;
}

template <class T>
T whole_value(std::string_view digits, T otherwise) {
  T out = 0;
  const auto end = std::from_chars(digits.data(), digits.data() + digits.size(), out).ptr;
  return digits.empty() || end != digits.data() + digits.size() ? otherwise : out;
}

}  // namespace

SheetPosition sheet_position(std::string_view reference) {
  std::size_t column = 0, at = 0;
  for (; at < reference.size() && column <= kMostSheetColumns; ++at) {
    if (reference[at] < 'A' || reference[at] > 'Z') break;
    column = column * 26 + static_cast<std::size_t>(reference[at] - 'A') + 1;
  }
  SheetPosition out;
  if (column > 0) out.column = column - 1;
  std::from_chars(reference.data() + at, reference.data() + reference.size(), out.row);
  return out;
}

std::string shown_number(std::string_view stored) {
  constexpr int kDigits = 15;      // Excel's precision
  constexpr double kExact = 1e15;  // smaller integers need no exponent
  const auto value = number_of(stored);
  const bool whole = stored.find_first_not_of("-0123456789") == std::string_view::npos;
  if (!value || !std::isfinite(*value) || whole) return std::string(stored);
  std::array<char, 32> buffer{};
  const auto format = std::abs(*value) < kExact && *value == std::floor(*value)
                          ? std::chars_format::fixed
                          : std::chars_format::general;
  const int digits = format == std::chars_format::fixed ? 0 : kDigits;
  const auto end =
      std::to_chars(buffer.data(), buffer.data() + buffer.size(), *value, format, digits).ptr;
  return {buffer.data(), end};
}

std::optional<std::string> date_text(std::string_view stored, bool from_1904) {
  const auto value = number_of(stored);
  if (!value || !(*value >= 0 && *value < kLastSheetDay)) return {};
  const auto seconds =
      static_cast<std::int64_t>(std::llround(*value * static_cast<double>(kSheetDay)));
  std::int64_t day = seconds / kSheetDay;
  const std::int64_t time = seconds % kSheetDay;
  const std::string clock = clock_text(time);
  if (day == 0) return clock;
  // Excel counts a nonexistent 29 February 1900 as day 60.
  if (!from_1904 && day < 60) ++day;
  const std::chrono::sys_days first =
      from_1904 ? std::chrono::year{1904} / 1 / 1 : std::chrono::year{1899} / 12 / 30;
  const std::chrono::year_month_day date{first + std::chrono::days{day}};
  const int year = static_cast<int>(date.year());
  const std::string out = text(two_digits(year / 100), two_digits(year % 100), '-',
                               two_digits(static_cast<unsigned>(date.month())), '-',
                               two_digits(static_cast<unsigned>(date.day())));
  return time == 0 ? out : text(out, 'T', clock);
}

std::optional<std::string> duration_text(std::string_view stored) {
  const auto value = number_of(stored);
  if (!value || !(std::abs(*value) < kLastSheetDay)) return {};
  const auto seconds =
      static_cast<std::int64_t>(std::llround(*value * static_cast<double>(kSheetDay)));
  return text(seconds < 0 ? "-" : "", clock_text(std::abs(seconds)));
}

std::vector<MergedCells> read_merged(const Archive& archive, std::size_t file,
                                     const TableOptions& options) {
  if (!has_word(*archive.open(file), "mergeCell ")) return {};
  MergedEvents events;
  XmlReader reader(archive.bytes().op, archive.path_of(file), archive.open(file), options, events);
  while (reader.next()) {
  }
  std::ranges::stable_sort(events.found, {}, &MergedCells::first);
  return std::move(events.found);
}

// The caller's encoding does not apply, since XML declares its own.
SheetTable::SheetTable(const Archive& archive, std::size_t file,
                       std::shared_ptr<const SharedParts> shared, const TableOptions& options,
                       std::vector<MergedCells> merged)
    : shared_(std::move(shared)),
      merged_(std::move(merged)),
      longest_(options.longest),
      reader_(archive.bytes().op, archive.path_of(file), archive.open(file), {.code = options.code},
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

// Copies the values of merged ranges into the row. An otherwise empty row stays empty.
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
  // The cell types are b, d, e, n, s (shared string), str (formula result) and inlineStr.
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

// Adds a cell to the row. The total number of empty cells between values is limited, since a few
// bytes of XML can imply very many.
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
