#include "data/table/rows.hpp"

#include <charconv>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include "base/json.hpp"
#include "base/shown.hpp"
#include "data/records.hpp"
#include "data/table/batch.hpp"
#include "data/table/date_cell.hpp"
#include "io/arrow.hpp"
#include "io/number_cell.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch::table {
namespace {

io::Titles cells_of(const NamedRows& rows, std::size_t record) {
  io::Titles out(rows.cells(record));
  for (std::size_t i = 0; i < out.size(); ++i) out[i] = rows.seen(record, i);
  return out;
}

bool is_value(std::string_view cell) {
  return read_number(cell, '.') || read_number(cell, ',') ||
         read_date(cell, DateOrder::day_first) || read_date(cell, DateOrder::month_first);
}

bool is_name_of_column(const std::string& name) {
  constexpr std::size_t kMost = 3;  // unnamed columns to consider; usually there is one
  for (std::size_t i = 0; i < kMost; ++i) {
    if (name == name_of_column(i)) return true;
  }
  return false;
}

// Returns whether the first record is a header, or nullopt if that is ambiguous. A header has no
// numbers other than 0, 1, 2 …, and some column has numbers below it.
std::optional<bool> begins_with_names(const NamedRows& rows) {
  constexpr std::size_t kLooked = 100;
  constexpr std::size_t kFewest = 3;  // consecutive column numbers that make a header
  std::size_t counted = 0;
  bool differs = false;
  const std::size_t top = rows.top();
  if (top == rows.seen()) return false;
  for (std::size_t i = 0; i < rows.cells(top); ++i) {
    const std::string_view cell = rows.seen(top, i);
    if (is_value(cell)) {
      if (cell != text(counted)) return false;
      ++counted;
      continue;
    }
    for (std::size_t r = top + 1; r < std::min(top + kLooked, rows.seen()) && !differs; ++r) {
      differs = is_value(rows.seen(r, i));
    }
  }
  if (counted > 0) return counted >= kFewest;
  if (differs) return true;
  return {};
}

std::string record_of(const NamedRows& rows, std::size_t record) {
  std::string out;
  for (std::size_t i = 0; i < rows.cells(record); ++i) {
    out += text(i == 0 ? "" : ", ", rows.seen(record, i));
  }
  return shown(out);
}

// Finds the first record that contains all the wanted names. Comments are tried last, since they
// may mention the columns.
std::optional<std::size_t> record_with(const NamedRows& rows, std::span<const std::string> wanted) {
  if (wanted.empty()) return {};
  io::Titles names(wanted.begin(), wanted.end());
  std::erase_if(names, is_name_of_column);
  const auto below_top = io::find_header(
      [&](std::size_t r) {
        return rows.top() + r < rows.seen() ? std::optional(cells_of(rows, rows.top() + r))
                                            : std::nullopt;
      },
      [&](std::size_t, const io::Titles& cells) { return io::has_titles(cells, names); });
  if (below_top) return rows.top() + *below_top;
  for (std::size_t r = rows.top(); r-- > 0;) {
    if (rows.is_remark(r) && io::has_titles(cells_of(rows, r), names)) return r;
  }
  return {};
}

// Uses a record as the header, and warns of full rows above it. Title rows, which have fewer cells,
// cause no warning.
void take_header(NamedRows& rows, std::size_t record) {
  rows.take_names(record);
  for (std::size_t r = rows.top(); r < record; ++r) {
    bool full = rows.cells(r) > 1 && rows.cells(r) == rows.cells(record);
    for (std::size_t i = 0; i < rows.cells(r); ++i) full = full && !rows.seen(r, i).empty();
    if (!full) continue;
    warn_data(text("[", rows.op(), "] ", rows.where_is(r), ": '", record_of(rows, r),
                   "' is left out, because it is above the names of the columns"));
  }
}

// Sets up a table without a header. A leading line that looks like a comment is kept as a row if it
// contains a number or a date.
void take_no_header(NamedRows& rows) {
  std::size_t first = 0;
  for (std::size_t r = 0; r < rows.top(); ++r) {
    if (!rows.is_remark(r)) continue;
    bool values = false;
    for (std::size_t i = 1; i < rows.cells(r); ++i) values = values || is_value(rows.seen(r, i));
    if (values) break;
    warn_data(text("[", rows.op(), "] ", rows.where_is(r), ": '", record_of(rows, r),
                   "' is left out as a comment; quote its first cell if it is a row"));
    first = r + 1;
  }
  rows.number_columns(first);
}

// Returns the most frequent number of cells in the first rows, so that an error names a row that
// deviates from it.
std::size_t usual_width(const NamedRows& rows) {
  std::unordered_map<std::size_t, std::size_t> counts;
  std::size_t usual = 0;
  for (std::size_t r = rows.first_row(); r < rows.seen(); ++r) {
    if (rows.is_blank(r)) continue;
    const std::size_t count = ++counts[rows.cells(r)];
    if (count > counts[usual]) usual = rows.cells(r);
  }
  return usual;
}

TimeType time_type_of(const ArrowSchema& field, std::string_view format) try {
  if (format.starts_with("tD")) return {.is_duration = true};
  if (io::field_metadata(field, "ARROW:extension:name") != "pandas.period") return {};
  const Json period = Json::parse(io::field_metadata(field, "ARROW:extension:metadata"));
  TimeType out = TimeType::named(period.at("freq").string());
  out.has_ordinals = out.is_period();
  return out;
} catch (const JsonError&) {
  return {};  // the column is read as its integers
}

// Returns the declared types of the named columns. In Arrow, a categorical column has a dictionary,
// and a time zone follows the colon of a format such as "tsu:".
std::vector<DeclaredType> declared_types(const io::Table& source, const io::Titles& names) {
  const auto* arrow = dynamic_cast<const io::ArrowTable*>(&source);
  std::unordered_map<std::string_view, DeclaredType> by_name;
  if (const dataset::ColumnBatch* batch = batch_of(source)) {
    for (const auto& [name, type] : detail::TimeColumns::of(*batch)) {
      by_name[name].time = TimeType::named(type);
    }
  }
  for (std::size_t i = 0; arrow != nullptr && i < source.names().size(); ++i) {
    const ArrowSchema& field = arrow->field(i);
    const ArrowSchema& values = field.dictionary != nullptr ? *field.dictionary : field;
    const std::string_view format = values.format != nullptr ? values.format : "";
    const bool is_ordered = (field.flags & ARROW_FLAG_DICTIONARY_ORDERED) != 0;
    by_name[source.names()[i]] = {.is_categorical = field.dictionary != nullptr && !is_ordered,
                                  .has_zone = format.starts_with("ts") && !format.ends_with(':'),
                                  .time = time_type_of(values, format)};
  }
  if (by_name.empty()) return {};
  std::vector<DeclaredType> out;
  out.reserve(names.size());
  for (const std::string& name : names) out.push_back(by_name[name]);
  return out;
}

std::unique_ptr<io::Table> carrying_numbers(std::unique_ptr<io::Table> table) {
  if (auto* arrow = dynamic_cast<io::ArrowTable*>(table.get())) arrow->carry_numbers();
  return table;
}

}  // namespace

NamedRows::NamedRows(const char* op, std::string path, std::unique_ptr<io::Table> table,
                     std::int64_t most_columns, std::size_t most_seen)
    : table_(op, path, carrying_numbers(std::move(table)),
             static_cast<std::size_t>(std::max<std::int64_t>(most_columns, 1))),
      head_(op, std::move(path), Errc::io, table_, {.rows = most_seen, .bytes = 1U << 25U}),
      names_(seen() == 0 ? table_.source().names() : table_.names()),
      declared_(declared_types(table_.source(), names_)),
      named_(sparse() || !table_.source().names().empty()) {
  table_.fix_columns();
  std::unordered_set<std::string_view> different;
  for (const std::string& name : table_.source().names()) {
    if (different.insert(name).second) continue;
    refuse(text("got two columns '", shown(name), "', expected a name of its own for each"));
  }
}

std::string_view NamedRows::print(const io::Cell& cell, std::string& storage) {
  return storage = to_text(io::carried_number(cell));
}

bool NamedRows::is_blank(std::size_t record) const noexcept {
  for (std::size_t i = 0; i < cells(record); ++i) {
    if (!head_.untrimmed(record, i).empty()) return false;
  }
  return true;
}

std::string name_of_column(std::size_t column) { return text("column ", column + 1); }

std::string name_as_in_file(const std::string& name) {
  constexpr std::string_view kUnnamed = "Unnamed: ";
  if (!name.starts_with(kUnnamed)) return name;
  std::size_t column = 0;
  std::from_chars(name.data() + kUnnamed.size(), name.data() + name.size(), column);
  return name == text(kUnnamed, column) ? name_of_column(column) : name;
}

void NamedRows::take_names(std::size_t record) {
  first_ = record + 1;
  head_.rewind(first_);
  header_ = head_.values(record);
  names_.clear();
  // R writes no title for its column of row names, so its rows have one cell more than the header.
  // If the extra last cell is always empty, it is only a trailing delimiter.
  const std::size_t count = cells(record);
  bool one_more = first_ < seen() && cells(first_) == count + 1;
  for (std::size_t r = first_; one_more && seen(r, count).empty();) one_more = ++r < seen();
  if (one_more) names_.emplace_back();
  for (std::size_t i = 0; i < count; ++i) names_.emplace_back(seen(record, i));
  for (std::size_t i = 0; i < names_.size(); ++i) {
    if (names_[i].empty()) names_[i] = name_of_column(i);
  }
}

void NamedRows::number_columns(std::size_t first) {
  first_ = first;
  head_.rewind(first_);
  names_.clear();
  const std::size_t usual = format() == "CSV" ? usual_width(*this) : 0;
  const std::size_t count = usual > 0 ? usual : head_.columns();
  for (std::size_t i = 0; i < count; ++i) names_.push_back(text(i));
}

void NamedRows::skip_repeated_headers() {
  skips_headers_ = io::is_distinct_header(header_);
  if (skips_headers_) repeated_headers_ = head_.remove_headers(first_, header_);
}

bool NamedRows::next() {
  const io::Table* row = head_.next_in(table_);
  while (row != nullptr && skips_headers_ && io::repeats_header(*row, header_)) {
    ++repeated_headers_;
    row = head_.next_in(table_);
  }
  if (row == nullptr) return false;
  row_ = row;
  if (!named_ && row_->size() != names_.size()) check_width();
  return true;
}

// A CSV row with too few or too many cells probably has its values in the wrong columns.
void NamedRows::check_width() const {
  const bool is_longer = row_->size() > names_.size();
  if (!is_longer && format() != "CSV") return;
  for (std::size_t i = is_longer ? names_.size() : 0; i < row_->size(); ++i) {
    if (row_->text(i).empty()) continue;
    throw FormatError(op(), text(table_.where_is(row_->place().line), ": got ", row_->size(),
                                 " columns, expected ", names_.size()));
  }
}

void NamedRows::warn_of_skipped() const {
  const io::Skipped& skipped = table_.source().skipped();
  if (!sparse()) data::warn_of_skipped_lines(op(), head_.path(), skipped);
  if (repeated_headers_ > 0) {
    warn_data(
        text("[", op(), "] ", head_.path(), ": left out repeated headers: ", repeated_headers_));
  }
  for (const auto& [what, count] : skipped.others) {
    if (!what.ends_with("sheets")) continue;  // cells with an error are missing values
    warn_data(text("[", op(), "] ", head_.path(), ": one sheet is read; left out: ", what, " (",
                   count, ")"));
  }
}

std::string NamedRows::where(std::size_t column) const {
  return text(table_.where_is(row_->place().line), ", column '", shown(names_[column]), "'");
}

std::string NamedRows::where(std::size_t column, std::size_t record) const {
  return text(where_is(record), ", column '", shown(names_[column]), "'");
}

void NamedRows::refuse(std::size_t column, std::string_view message) const {
  throw FormatError(op(), text(where(column), ": ", message));
}

bool find_titles(NamedRows& rows, std::span<const std::string> wanted,
                 const std::optional<bool>& header) {
  if (rows.has_names()) return true;
  if (rows.seen() == 0) rows.refuse("the table has no rows");
  if (!header.value_or(true)) {
    take_no_header(rows);
    return false;
  }
  if (const auto record = record_with(rows, wanted)) {
    take_header(rows, *record);
    return true;
  }
  std::optional<bool> named = header;
  // Assume a header, so that the error about a missing column lists the column names.
  if (!named && !wanted.empty()) named = true;
  if (!named) named = begins_with_names(rows);
  if (!named) {
    rows.refuse(text("got the first line '", record_of(rows, rows.top()),
                     "', which may be names or data, expected header=True or header=False"));
  }
  if (*named) {
    rows.take_names(rows.top() < rows.seen() ? rows.top() : 0);
  } else {
    take_no_header(rows);
  }
  return *named;
}

std::size_t place_of(const NamedRows& rows, const std::string& name, const char* what) {
  return io::ColumnLookup{rows.op(), rows.names()}.find(what, name);
}

}  // namespace spiraltorch::table
