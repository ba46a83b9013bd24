#include "data/table/rows.hpp"

#include <algorithm>
#include <charconv>
#include <unordered_set>
#include <utility>

#include "base/json.hpp"
#include "base/shown.hpp"
#include "data/records.hpp"
#include "io/number.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch::table {
namespace {

constexpr std::size_t kMostSeen = std::size_t{1} << 16;       // records
constexpr std::size_t kMostSeenBytes = std::size_t{1} << 25;  // of their texts

/// The parts of "1 3:0.5 7:2 # remark": a label, then numbers with their columns.
class SparseRecord {
 public:
  explicit SparseRecord(std::string_view record) : rest_(record.substr(0, record.find('#'))) {}

  std::string_view word() {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t"), rest_.size()));
    const std::string_view out = rest_.substr(0, rest_.find_first_of(" \t"));
    rest_.remove_prefix(out.size());
    return out;
  }
  /// Column and number of the next part; false at the end and for what is no such part.
  bool next(std::size_t& column, std::string_view& value) {
    const std::string_view part = word();
    const std::size_t colon = part.find(':');
    if (colon == std::string_view::npos || colon == 0) {
      wrong_ = !part.empty();
      return false;
    }
    if (part.substr(0, colon) == "qid") return next(column, value);
    const auto [end, code] = std::from_chars(part.data(), part.data() + colon, column);
    value = part.substr(colon + 1);
    wrong_ = code != std::errc() || end != part.data() + colon || !io::number_of(value);
    return !wrong_;
  }
  [[nodiscard]] bool wrong() const noexcept { return wrong_; }

 private:
  std::string_view rest_;
  bool wrong_ = false;
};

// Whether a record is a label and at least one column with its number.
bool is_sparse(std::string_view record) {
  SparseRecord parts(record);
  if (!io::number_of(parts.word())) return false;
  std::size_t column = 0, count = 0;
  std::string_view value;
  while (parts.next(column, value)) ++count;
  return count > 0 && !parts.wrong();
}

// Whether tabs stand in a record between cells that blanks align: "18.0   8   307.0\tford".
bool is_aligned(const io::Table& table) {
  if (table.delimiter() != '\t') return false;
  for (std::size_t i = 0; i < table.size(); ++i) {
    std::string_view cell = io::trimmed(table.text(i));
    std::size_t numbers = 0;
    while (!cell.empty()) {
      const std::size_t end = std::min(cell.find(' '), cell.size());
      if (!io::number_of(cell.substr(0, end))) break;
      ++numbers;
      cell = io::trimmed(cell.substr(end));
    }
    if (numbers > 1 && cell.empty()) return true;
  }
  return false;
}

bool is_blank_record(const io::Table& table) {
  for (std::size_t i = 0; i < table.size(); ++i) {
    if (!table.text(i).empty()) return false;
  }
  return true;
}

bool is_remark_record(const io::Table& table) {
  const std::string_view record = table.record();
  return record.starts_with("# ") || record.starts_with("#\t") ||
         (record.starts_with('#') && table.size() == 1);
}

// "nan" and "inf" as programs print them.
bool is_not_finite(std::string_view number) {
  return number.find_first_of("0123456789") == std::string_view::npos;
}

}  // namespace

NamedRows::NamedRows(const char* op, std::string path, std::unique_ptr<io::Table> table,
                     std::int64_t most_columns)
    : op_(op),
      path_(std::move(path)),
      table_(std::move(table)),
      most_columns_(static_cast<std::size_t>(std::max<std::int64_t>(most_columns, 1))) {
  while (seen() < kMostSeen && texts_.size() < kMostSeenBytes) {
    if (!fetch()) {
      complete_ = true;
      break;
    }
    keep();
  }
  if (!begun_) top_ = seen();
  if (sparse_) {
    names_.emplace_back("label");
    for (std::size_t i = 1; i < width_; ++i) names_.push_back(text(i));
  }
  if (sparse_ || table_->names().empty()) return;
  std::unordered_set<std::string_view> different;
  for (const std::string& name : table_->names()) {
    if (different.insert(name).second) continue;
    refuse(text("got two columns '", shown(name), "', expected a name of its own for each"));
  }
  named_ = true;
  if (seen() == 0) names_ = table_->names();
  width_ = names_.size();
}

void NamedRows::keep() {
  for (const Value& cell : row_) {
    texts_.append(cell.text);
    ends_.push_back(texts_.size());
    numbers_.push_back(cell.number);
  }
  begins_.push_back(ends_.size() - 1);
  lines_.push_back(line_);
  width_ = std::max(width_, row_.size());
}

std::size_t NamedRows::cells(std::size_t record) const noexcept {
  return begins_[record + 1] - begins_[record];
}

std::string_view NamedRows::seen(std::size_t record, std::size_t column) const noexcept {
  if (column >= cells(record)) return sparse_ ? "0" : std::string_view{};
  const std::size_t cell = begins_[record] + column;
  const std::string_view out =
      std::string_view(texts_).substr(ends_[cell], ends_[cell + 1] - ends_[cell]);
  return out.empty() && sparse_ ? "0" : out;
}

// The first record that is neither blank nor a remark tells how rows are written.
void NamedRows::look_at_top() {
  const bool csv = table_->format() == "CSV";
  const std::string_view record = table_->record();
  if (csv && (is_blank_record(*table_) || is_remark_record(*table_))) return;
  begun_ = true;
  named_ = sparse_ = csv && is_sparse(record);
  aligned_ = is_aligned(*table_);
  top_ = sparse_ || aligned_ ? 0 : seen();
  if (top_ == seen()) return;
  texts_.clear();
  ends_ = begins_ = {0};
  numbers_.clear();
  lines_.clear();
  width_ = 0;
}

// Goes to the table's next record. Sparse and aligned rows cannot be blank or begin with "#".
bool NamedRows::advance() {
  while (table_->next()) {
    if (!begun_ && at_ == 0) look_at_top();
    if (!sparse_ && !aligned_) return true;
    if (!is_blank_record(*table_) && !table_->record().starts_with('#')) return true;
  }
  return false;
}

// Reads the next record of the table into `row_`.
bool NamedRows::fetch() {
  constexpr std::int64_t kSheetRows = std::int64_t{1} << 20;  // Excel's limit
  if (!std::exchange(pending_, false) && !advance()) return false;
  const std::int64_t line = table_->place().line;
  // A sheet does not store its empty rows.
  pending_ = line_ > 0 && line > line_ + 1 && line <= kSheetRows && table_->format() == "Excel";
  line_ = pending_ ? line_ + 1 : line;
  if (pending_) {
    row_.clear();
    return true;
  }
  if (sparse_ || aligned_) {
    sparse_ ? fetch_sparse(table_->record()) : fetch_aligned(table_->record());
    return true;
  }
  if (!table_->names().empty()) {
    fetch_named();
    return true;
  }
  row_.resize(table_->size());
  for (std::size_t i = 0; i < row_.size(); ++i) row_[i] = value_of(i);
  return true;
}

NamedRows::Value NamedRows::value_of(std::size_t cell) const {
  if (table_->missing(cell)) return {};
  const bool number = (*table_)[cell].kind == io::Cell::Kind::number;
  if (number && is_not_finite(table_->text(cell))) return {};
  return {io::trimmed(table_->text(cell)), number};
}

void NamedRows::fetch_sparse(std::string_view record) {
  SparseRecord parts(record);
  row_.assign(1, {parts.word(), true});
  std::size_t column = 0;
  std::string_view value;
  while (parts.next(column, value)) {
    if (column == 0) refuse("got column 0 in a sparse row, expected columns from 1 on");
    const std::size_t most = names_.empty() ? most_columns_ + 1 : names_.size();
    if (column >= most) {
      refuse(text("line ", line_, ": got column ", column, " in a sparse row, expected at most ",
                  most - 1,
                  names_.empty() ? ": most_columns allows more" : " as in the first rows"));
    }
    if (column >= row_.size()) row_.resize(column + 1, {"0"});
    row_[column].text = value;
  }
  if (parts.wrong()) {
    refuse(text("line ", line_, ": got '", shown(record), "', expected a sparse row '1 3:0.5'"));
  }
}

void NamedRows::fetch_aligned(std::string_view record) {
  row_.clear();
  for (;;) {
    record.remove_prefix(std::min(record.find_first_not_of(" \t"), record.size()));
    if (record.empty()) return;
    const bool quoted = record[0] == '"';
    if (quoted) record.remove_prefix(1);
    row_.push_back({record.substr(0, record.find_first_of(quoted ? "\"" : " \t"))});
    record.remove_prefix(std::min(row_.back().text.size() + 1, record.size()));
  }
}

void NamedRows::fetch_named() {
  named_ = true;
  row_.assign(std::max(names_.size(), table_->names().size()), {});
  nested_.clear();
  for (std::size_t i = 0; i < table_->size() && i < table_->names().size(); ++i) {
    if ((*table_)[i].kind == io::Cell::Kind::absent) continue;
    const std::string& name = table_->names()[i];
    if (is_frame_index(name)) continue;
    if ((*table_)[i].kind == io::Cell::Kind::nested) {
      put_nested(name, Json::parse(table_->text(i)));
    } else {
      put(name, value_of(i));
    }
  }
  row_.resize(names_.size());
}

void NamedRows::put(const std::string& name, Value value) {
  const auto found = places_.find(name);
  if (found != places_.end()) {
    row_[found->second] = value;
    return;
  }
  if (complete_ || at_ > 0) {
    (void)warn_once(text("[", op_, "] ", place(line_), ": column '", shown(name),
                         "' begins behind the first ", seen(), " rows and is left out"));
    return;
  }
  places_.emplace(name, names_.size());
  names_.push_back(name);
  if (row_.size() < names_.size()) row_.resize(names_.size());
  row_[names_.size() - 1] = value;
}

void NamedRows::put_nested(const std::string& name, const Json& value) {
  if (value.is_object()) {
    for (const JsonMember& member : value.items()) {
      put_nested(text(name, '.', member.name), member.value);
    }
  } else if (value.is_array()) {
    for (std::size_t i = 0; i < value.size(); ++i) put_nested(text(name, '.', i), value[i]);
  } else if (value.is_null()) {
    put(name, {});
  } else {
    put(name, {nested_.emplace_back(value.is_string() ? value.string() : value.dump()),
               value.is_number()});
  }
}

std::string name_of_place(std::size_t column) { return text("column ", column + 1); }

void NamedRows::take_names(std::size_t record) {
  first_ = record + 1;
  names_.clear();
  // R leaves the column of row names without one. A last cell that is always empty is none: there
  // the rows end in a delimiter.
  const std::size_t count = cells(record);
  bool one_more = first_ < seen() && cells(first_) == count + 1;
  for (std::size_t r = first_; one_more && seen(r, count).empty();) one_more = ++r < seen();
  if (one_more) names_.emplace_back();
  for (std::size_t i = 0; i < count; ++i) names_.emplace_back(seen(record, i));
  for (std::size_t i = 0; i < names_.size(); ++i) {
    if (names_[i].empty()) names_[i] = name_of_place(i);
  }
}

void NamedRows::number_columns(std::size_t first) {
  first_ = first;
  names_.clear();
  for (std::size_t i = 0; i < width_; ++i) names_.push_back(text(i));
}

bool NamedRows::next() {
  if (at_ == 0) at_ = first_;
  if (at_ < seen()) {
    row_.resize(sparse_ ? names_.size() : named_ ? width_ : cells(at_));
    for (std::size_t i = 0; i < row_.size(); ++i) row_[i] = {seen(at_, i), seen_number(at_, i)};
    line_ = lines_[at_++];
  } else {
    if (complete_ || !fetch()) return false;
    ++at_;
    if (sparse_) row_.resize(names_.size(), {"0"});
  }
  if (!named_) check_width();
  return true;
}

// A row of text that lacks a cell, or has one more, has most values in wrong columns.
void NamedRows::check_width() {
  if (row_.size() == names_.size()) return;
  const bool text_table = table_->format() == "CSV";
  const bool longer = row_.size() > names_.size();
  const bool empty_end = std::all_of(row_.begin() + (longer ? std::ssize(names_) : 0), row_.end(),
                                     [](const Value& cell) { return cell.text.empty(); });
  if (empty_end || (!longer && !text_table)) {
    row_.resize(names_.size());
    return;
  }
  throw FormatError(
      op_, text(place(line_), ": got ", row_.size(), " columns, expected ", names_.size()));
}

void NamedRows::warn_of_skipped() const {
  if (!sparse_) data::warn_of_skipped_lines(op_, path_, table_->skipped());
  for (const auto& [what, count] : table_->skipped().others) {
    if (!what.ends_with("sheets")) continue;  // cells with an error are gaps
    warn(text("[", op_, "] ", path_, ": one sheet is read; left out: ", what, " (", count, ")"));
  }
}

std::string NamedRows::place(std::int64_t line) const {
  const bool frame = path_.empty();
  return text(path_, frame ? "row " : ", line ", frame ? line - 1 : line);
}

std::string NamedRows::where(std::size_t column) const {
  return text(place(line_), ", column '", shown(names_[column]), "'");
}

std::string NamedRows::where(std::size_t column, std::size_t record) const {
  return text(place(lines_[record]), ", column '", shown(names_[column]), "'");
}

void NamedRows::refuse(std::size_t column, std::string_view message) const {
  throw FormatError(op_, text(where(column), ": ", message));
}

void NamedRows::refuse(std::string_view message) const {
  throw FormatError(op_, text(path_, path_.empty() ? "" : ": ", message));
}

}  // namespace spiraltorch::table
