#include "data/table/rows.hpp"

#include <unordered_set>
#include <utility>

#include "base/shown.hpp"
#include "data/records.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch::table {

NamedRows::NamedRows(const char* op, std::string path, std::unique_ptr<io::Table> table,
                     std::int64_t most_columns)
    : table_(op, path, std::move(table),
             static_cast<std::size_t>(std::max<std::int64_t>(most_columns, 1))),
      head_(op, std::move(path), Errc::io, table_, {.rows = 1U << 16U, .bytes = 1U << 25U}),
      names_(seen() == 0 ? table_.source().names() : table_.names()),
      named_(sparse() || !table_.source().names().empty()) {
  table_.fix_columns();
  std::unordered_set<std::string_view> different;
  for (const std::string& name : table_.source().names()) {
    if (different.insert(name).second) continue;
    refuse(text("got two columns '", shown(name), "', expected a name of its own for each"));
  }
}

bool NamedRows::is_blank(std::size_t record) const noexcept {
  for (std::size_t i = 0; i < cells(record); ++i) {
    if (!head_.untrimmed(record, i).empty()) return false;
  }
  return true;
}

std::string name_of_column(std::size_t column) { return text("column ", column + 1); }

void NamedRows::take_names(std::size_t record) {
  first_ = record + 1;
  head_.rewind(first_);
  names_.clear();
  // R gives the column of row names no title. An extra last cell that is always empty is only a
  // trailing delimiter.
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
  for (std::size_t i = 0; i < head_.columns(); ++i) names_.push_back(text(i));
}

bool NamedRows::next() {
  const io::Table* row = head_.next_in(table_);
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
  for (const auto& [what, count] : skipped.others) {
    if (!what.ends_with("sheets")) continue;  // cells with an error are missing values
    warn(text("[", op(), "] ", head_.path(), ": one sheet is read; left out: ", what, " (", count,
              ")"));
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

}  // namespace spiraltorch::table
