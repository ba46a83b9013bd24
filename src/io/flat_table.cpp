#include "io/flat_table.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/json.hpp"
#include "base/shown.hpp"
#include "io/carried_number.hpp"
#include "io/lines.hpp"
#include "io/number.hpp"
#include "io/split.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch::io {
namespace {

/// Splits a LIBSVM row such as "1 3:0.5 7:2 # comment" into its label and index:value pairs.
class SparseRecord {
 public:
  explicit SparseRecord(std::string_view record) : rest_(record.substr(0, record.find('#'))) {}

  std::string_view word() {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t"), rest_.size()));
    const std::string_view out = rest_.substr(0, rest_.find_first_of(" \t"));
    rest_.remove_prefix(out.size());
    return out;
  }
  /// Reads the next pair. False at the end, and for a malformed pair.
  bool next(std::size_t& column, std::string_view& value) {
    const std::string_view part = word();
    const std::size_t colon = part.find(':');
    if (colon == std::string_view::npos || colon == 0) {
      wrong_ = !part.empty();
      return false;
    }
    const std::string_view key = part.substr(0, colon);
    if (key == "qid") return next(column, value);
    const auto [end, code] = std::from_chars(key.data(), key.data() + key.size(), column);
    value = part.substr(colon + 1);
    wrong_ = code != std::errc() || end != part.data() + colon || !number_of(value);
    return !wrong_;
  }
  [[nodiscard]] bool wrong() const noexcept { return wrong_; }

 private:
  std::string_view rest_;
  bool wrong_ = false;
};

// Whether a record is a label and at least one pair.
bool is_sparse_record(std::string_view record) {
  SparseRecord parts(record);
  if (!number_of(parts.word())) return false;
  std::size_t column = 0, count = 0;
  std::string_view value;
  while (parts.next(column, value)) ++count;
  return count > 0 && !parts.wrong();
}

// Whether a tab-separated record also has numbers aligned by spaces: "18.0   8   307.0\tford".
bool has_aligned_numbers(const Table& table) {
  if (table.delimiter() != '\t') return false;
  for (std::size_t i = 0; i < table.size(); ++i) {
    std::string_view cell = trimmed(table.text(i));
    std::size_t numbers = 0;
    while (!cell.empty()) {
      const std::size_t end = std::min(cell.find(' '), cell.size());
      if (!number_of(cell.substr(0, end))) break;
      ++numbers;
      cell = trimmed(cell.substr(end));
    }
    if (numbers > 1 && cell.empty()) return true;
  }
  return false;
}

bool is_blank_or_comment(const Table& table) {
  const std::string_view record = table.record();
  return !table.has_value() || record.starts_with("# ") || record.starts_with("#\t") ||
         (record.starts_with('#') && table.size() == 1);
}

// Converts a cell to a scalar. The numbers "nan" and "inf" count as missing.
Cell scalar_cell(const Table& record, std::size_t i) {
  if (carries_number(record[i])) return record[i];
  if (record.missing(i)) return {};
  if (record[i].kind != Cell::Kind::number) return {trimmed(record.text(i))};
  if (std::ranges::none_of(record.text(i), is_digit)) return {};
  return {trimmed(record.text(i)), Cell::Kind::number};
}

constexpr std::string_view kLabelPrefix = "__label__";

class LineTable final : public Table {
 public:
  LineTable(const char* op, const std::string& path, std::unique_ptr<ByteSource> text,
            bool fasttext)
      : lines_(op, path, std::move(text), {.longest = std::size_t{1} << 26}) {
    op_ = op;
    path_ = path;
    names_ = {"text"};
    if (fasttext) names_.emplace_back("label");
  }

  bool next() override {
    if (!lines_.next()) return false;
    cells_ = {{lines_.line()}};
    if (names_.size() > 1) split_labels();
    return true;
  }
  [[nodiscard]] std::string_view format() const noexcept override { return "text"; }
  [[nodiscard]] Place place() const noexcept override { return {lines_.number(), 0}; }

 private:
  void split_labels() {
    lines_.check_text();
    Json labels = Json::array();
    text_.clear();
    for (std::string_view rest = lines_.line(); !rest.empty();) {
      const std::string_view word = take_until(rest, " \t");
      if (word.starts_with(kLabelPrefix)) {
        labels.push_back(word.substr(kLabelPrefix.size()));
        if (!has_warned_) warn_of_joined_text(word);
      } else if (!word.empty()) {
        text_.append(text_.empty() ? "" : " ").append(word);
      }
    }
    label_ = labels.size() > 1 ? labels.dump() : labels.empty() ? "" : labels.at(0).string();
    cells_ = {{text_}, {label_, labels.size() > 1 ? Cell::Kind::nested : Cell::Kind::text}};
  }

  // Warns of a label that includes the text's first word, as in "__label__sport,goal match". A
  // label such as "Food,_Drink" is one name with an underscore for its space, and causes no
  // warning.
  void warn_of_joined_text(std::string_view word) {
    const std::size_t sign = word.find_first_of(",;");
    if (sign == std::string_view::npos || sign + 1 == word.size()) return;
    const std::string_view after = word.substr(sign + 1);
    if (after[0] == '-' || (after[0] == '_' && !after.starts_with(kLabelPrefix))) return;
    has_warned_ = true;
    warn_data(spiraltorch::text(op_, ": a label in fastText's format ends at a blank, so '",
                                shown(word), "' in line ", lines_.number(), " is one label. If '",
                                word[sign], "' ends the labels, replace it by a blank"));
  }

  LineReader lines_;
  std::string text_, label_;
  bool has_warned_ = false;
};

}  // namespace

FlatTable::FlatTable(const char* op, std::string path, std::unique_ptr<Table> source,
                     std::size_t most_columns)
    : source_(std::move(source)), most_columns_(most_columns) {
  op_ = op;
  path_ = std::move(path);
  if (source_->format() != "CSV") return;
  TableHead& head = head_.emplace(op, path_, code_, *source_);
  while (head.next()) {
    if (is_blank_or_comment(head)) continue;
    if (has_aligned_numbers(head)) dialect_ = Dialect::aligned;
    if (is_sparse_record(head.record())) dialect_ = Dialect::sparse;
    break;
  }
  head.rewind();
  if (is_sparse()) names_.emplace_back("label");
}

// Returns the next record, or null at the end. In sparse and aligned files, it skips blank lines
// and lines that begin with "#".
const Table* FlatTable::next_record() {
  if (!head_) return source_->next() ? source_.get() : nullptr;
  while (const Table* record = head_->next_in(*source_)) {
    if (dialect_ == Dialect::plain) {
      if (preamble_ == records_ && is_blank_or_comment(*record)) ++preamble_;
      return record;
    }
    if (record->has_value() && !record->record().starts_with('#')) return record;
  }
  return nullptr;
}

bool FlatTable::next() {
  const Table* record = next_record();
  if (record == nullptr) return false;
  ++records_;
  line_ = record->place().line;
  if (dialect_ == Dialect::sparse) {
    split_sparse(record->record());
  } else if (dialect_ == Dialect::aligned) {
    split_aligned(record->record());
  } else if (!record->names().empty()) {
    flatten(*record);
  } else {
    cells_.resize(record->size());
    for (std::size_t i = 0; i < cells_.size(); ++i) cells_[i] = scalar_cell(*record, i);
  }
  return true;
}

void FlatTable::split_sparse(std::string_view record) {
  SparseRecord parts(record);
  cells_.assign(1, {parts.word(), Cell::Kind::number});
  std::size_t column = 0;
  std::string_view value;
  while (parts.next(column, value)) {
    if (column == 0) fail_file("got column 0 in a sparse row, expected columns from 1 on");
    const std::size_t most = fixed_after_ ? names_.size() - 1 : most_columns_;
    if (column > most) {
      fail_file(spiraltorch::text(
          "line ", line_, ": got column ", column, " in a sparse row, expected at most ", most,
          fixed_after_ ? " as in the first rows" : ": most_columns allows more"));
    }
    if (column >= cells_.size()) cells_.resize(column + 1, {"0"});
    cells_[column].text = value;
  }
  if (parts.wrong()) {
    fail_file(spiraltorch::text("line ", line_, ": got '", shown(record),
                                "', expected a sparse row '1 3:0.5'"));
  }
  while (names_.size() < cells_.size()) names_.push_back(spiraltorch::text(names_.size()));
}

void FlatTable::split_aligned(std::string_view record) {
  cells_.clear();
  for (;;) {
    record.remove_prefix(std::min(record.find_first_not_of(" \t"), record.size()));
    if (record.empty()) return;
    const bool quoted = record[0] == '"';
    if (quoted) record.remove_prefix(1);
    cells_.push_back({take_until(record, quoted ? "\"" : " \t")});
  }
}

void FlatTable::flatten(const Table& record) {
  cells_.assign(names_.size(), {});
  nested_.clear();
  for (std::size_t i = 0; i < record.size() && i < record.names().size(); ++i) {
    const std::string& name = record.names()[i];
    if (record[i].kind == Cell::Kind::absent || is_frame_index(name)) continue;
    if (record[i].kind == Cell::Kind::nested) {
      put_nested(name, Json::parse(record.text(i)));
    } else if (i < names_.size() && names_[i] == name) {  // the usual case needs no lookup
      cells_[i] = scalar_cell(record, i);
    } else {
      put(name, scalar_cell(record, i));
    }
  }
}

void FlatTable::put(const std::string& name, Cell cell) {
  if (const auto found = columns_.find(name); found != columns_.end()) {
    cells_[found->second] = cell;
  } else if (fixed_after_) {
    if (ignores_new_keys_) return;
    fail_file(spiraltorch::text(
        "line ", line_, ": the column '", shown(name), "' begins behind the first ", *fixed_after_,
        " rows. Give the first record this key too, with null as its value"));
  } else {
    columns_.emplace(name, names_.size());
    names_.push_back(name);
    cells_.push_back(cell);
  }
}

void FlatTable::put_nested(const std::string& name, const Json& value) {
  if (value.is_object()) {
    for (const JsonMember& member : value.items()) {
      put_nested(spiraltorch::text(name, '.', member.name), member.value);
    }
  } else if (value.is_array()) {
    for (std::size_t i = 0; i < value.size(); ++i) {
      put_nested(spiraltorch::text(name, '.', i), value[i]);
    }
  } else if (value.is_null()) {
    put(name, {});
  } else {
    put(name, {nested_.emplace_back(value.is_string() ? value.string() : value.dump()),
               value.is_number() ? Cell::Kind::number : Cell::Kind::text});
  }
}

std::string FlatTable::where_is(std::int64_t line) const {
  return path_.empty() ? spiraltorch::text("row ", line - 1)
                       : spiraltorch::text(path_, ", line ", line);
}

bool has_fasttext_labels(std::string_view head) {
  const std::string_view line = head.substr(0, head.find_first_of("\r\n"));
  if (line.starts_with('{') || line.starts_with("[{")) return false;  // JSON
  const std::size_t at = line.find(kLabelPrefix);
  return at == 0 || (at != line.npos && (line[at - 1] == ' ' || line[at - 1] == '\t'));
}

std::unique_ptr<Table> open_text_lines(const char* op, const std::string& path,
                                       std::unique_ptr<ByteSource> text, bool fasttext) {
  return std::make_unique<LineTable>(op, path, std::move(text), fasttext);
}

}  // namespace spiraltorch::io
