#include "data/table/titles.hpp"

#include <algorithm>

#include "base/shown.hpp"
#include "data/table/date_cell.hpp"
#include "io/number_cell.hpp"
#include "io/table_head.hpp"
#include "spiraltorch/base/error.hpp"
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

// Whether the first record is a header: it has no numbers other than 0, 1, 2 …, and some column has
// numbers below. Nothing if it is ambiguous.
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

// The first record with all these names. Comments are tried last, since they may mention the
// columns.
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

// Takes the header, and warns of full rows above it. A title row has fewer cells.
void take_header(NamedRows& rows, std::size_t record) {
  rows.take_names(record);
  for (std::size_t r = rows.top(); r < record; ++r) {
    bool full = rows.cells(r) > 1 && rows.cells(r) == rows.cells(record);
    for (std::size_t i = 0; i < rows.cells(r); ++i) full = full && !rows.seen(r, i).empty();
    if (!full) continue;
    warn(text("[", rows.op(), "] ", rows.where_is(r), ": '", record_of(rows, r),
              "' is left out, because it is above the names of the columns"));
  }
}

// Without a header, a leading comment is a row if it has a number or a date.
void take_no_header(NamedRows& rows) {
  std::size_t first = 0;
  for (std::size_t r = 0; r < rows.top(); ++r) {
    if (!rows.is_remark(r)) continue;
    bool values = false;
    for (std::size_t i = 1; i < rows.cells(r); ++i) values = values || is_value(rows.seen(r, i));
    if (values) break;
    warn(text("[", rows.op(), "] ", rows.where_is(r), ": '", record_of(rows, r),
              "' is left out as a comment; quote its first cell if it is a row"));
    first = r + 1;
  }
  rows.number_columns(first);
}

}  // namespace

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
  // so that the error about a missing column lists the titles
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
