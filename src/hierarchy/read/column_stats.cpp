#include "hierarchy/read/column_stats.hpp"

#include <algorithm>
#include <string>

#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/column_roles.hpp"

namespace spiraltorch::read {
namespace {

bool means_no_parent(std::string_view value) {
  return value.empty() || value == "0" || value == "-1" || is_missing_value(value);
}

}  // namespace

bool is_date(std::string_view value) {
  const std::size_t first = value.find_first_of("-/.");
  if (first == std::string_view::npos) return false;
  const std::size_t second = value.find(value[first], first + 1);
  if (second == std::string_view::npos) return false;
  const std::size_t end = std::min(value.find_first_of(" T", second), value.size());
  const std::string_view year = value.substr(0, first),
                         month = value.substr(first + 1, second - first - 1),
                         day = value.substr(second + 1, end - second - 1);
  return is_whole(year) && is_whole(month) && is_whole(day) && month.size() <= 2 &&
         (year.size() == 4 || day.size() == 4);
}

ColumnStats::ColumnStats(const io::TableHead& sample, std::size_t first, const TableView& view)
    : sample_(sample), columns_(sample.columns()), sets_(sample.columns()) {
  std::unordered_set<std::string> seen;
  for (std::size_t r = first; r < sample.rows(); ++r) {
    std::string cells;
    for (std::size_t c = 0; c < columns_.size(); ++c) {
      if (view.key.value_or(c) == c) cells.append(sample.value(r, c)) += '\0';
    }
    if (view.has_all_rows || seen.insert(std::move(cells)).second) records_.push_back(r);
  }

  for (std::size_t c = 0; c < columns_.size(); ++c) {
    Column& column = columns_[c];
    column.whole = column.numbers = column.signs = true;
    for (std::size_t r = 0; r < rows(); ++r) {
      const std::string_view v = value(r, c);
      if (v.empty()) continue;
      ++column.filled;
      sets_[c].insert(v);
      if (is_missing_value(v)) continue;
      column.whole = column.whole && is_whole(v);
      column.numbers = column.numbers && is_number(v);
      column.signs = column.signs && !has_letter(v) && !has_digit(v);
    }
    column.distinct = sets_[c].size();
    if (column.filled == 0) column.whole = column.numbers = false;
  }
}

std::string_view ColumnStats::value(std::size_t row, std::size_t column) const noexcept {
  const std::string_view v = cell(row, column);
  const std::string_view whole = whole_part(v);
  return whole.empty() ? v : whole;
}

std::optional<std::size_t> ColumnStats::small_number(std::size_t row, std::size_t column) const {
  constexpr std::size_t kMostDigits = 9;
  const std::string_view v = value(row, column);
  if (!is_whole(v) || v[0] == '-' || v.size() > kMostDigits) return {};
  return std::stoul(std::string(v));
}

bool ColumnStats::holds_dates(std::size_t column) const {
  return !sets_[column].empty() && std::ranges::all_of(sets_[column], is_date);
}

bool ColumnStats::marks_roots(std::size_t column) const {
  return any_value(column, means_no_parent);
}

bool ColumnStats::has_equal_cells(std::size_t one, std::size_t other) const {
  return any_row(
      [&](std::size_t r) { return !value(r, one).empty() && value(r, one) == value(r, other); });
}

double ColumnStats::found(std::size_t column, std::size_t among) const {
  std::unordered_set<std::string_view> seen;
  std::size_t there = 0;
  for (std::size_t r = 0; r < rows(); ++r) {
    const std::string_view v = value(r, column);
    // Skip a root that is its own parent, since it is no evidence of a reference.
    if (v.empty() || v == value(r, among) || !seen.insert(v).second) continue;
    // If a cell lists several parents, the first one is looked up.
    const bool is_there = sets_[among].contains(v) ||
                          sets_[among].contains(stripped(v.substr(0, v.find_first_of("|;"))));
    there += is_there ? 1 : 0;
    if (!is_there && (means_no_parent(v) || !has_letter_or_digit(v))) seen.erase(v);
  }
  return seen.empty() ? 0.0 : static_cast<double>(there) / static_cast<double>(seen.size());
}

bool ColumnStats::is_found_but_for_mark(std::size_t column, std::size_t among) const {
  std::string_view mark;
  for (const std::string_view v : sets_[column]) {
    if (sets_[among].contains(v) || means_no_parent(v)) continue;
    if (!mark.empty() || has_digit(v)) return false;
    mark = v;
  }
  const std::size_t found = count_rows([&](std::size_t r) {
    return value(r, column) != value(r, among) && sets_[among].contains(value(r, column));
  });
  return !mark.empty() && found >= count(column, mark);
}

bool ColumnStats::determines(std::size_t column, std::size_t of) const {
  std::unordered_map<std::string_view, std::string_view> with;
  std::unordered_set<std::string_view> several;
  std::size_t other_ones = 0;
  for (std::size_t r = 0; r < rows(); ++r) {
    const std::string_view v = value(r, column), other = value(r, of);
    if (v.empty() || other.empty() || with.emplace(v, other).first->second == other) continue;
    ++other_ones;
    several.insert(v);
  }
  // With at least this many values, allow one to be a catch-all such as "Other".
  constexpr std::size_t kFewest = 5;
  const std::size_t catch_all = with.size() < kFewest ? 0 : 1;
  return 10 * other_ones <= rows() || several.size() <= with.size() / 10 + catch_all;
}

std::unordered_map<std::string_view, std::string_view> ColumnStats::map_values(
    std::size_t column, std::size_t to) const {
  std::unordered_map<std::string_view, std::string_view> out;
  for (std::size_t r = 0; r < rows(); ++r) out.emplace(value(r, column), value(r, to));
  return out;
}

std::unordered_map<std::string_view, std::string_view> ColumnStats::map_extensions(
    std::size_t column) const {
  std::unordered_map<std::string_view, std::string_view> out;
  for (const std::string_view v : sets_[column]) {
    const std::string_view start = stripped(v.substr(0, v.find_last_of(":/>")));
    if (start != v && sets_[column].contains(start)) out.emplace(v, start);
  }
  return out;
}

std::optional<std::string_view> ColumnStats::find_conflict(std::size_t column,
                                                           std::size_t of) const {
  const auto first = map_values(column, of);
  for (std::size_t r = 0; r < rows(); ++r) {
    if (first.at(value(r, column)) != value(r, of)) return value(r, column);
  }
  return {};
}

}  // namespace spiraltorch::read
