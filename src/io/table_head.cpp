#include "io/table_head.hpp"

#include <unordered_set>

#include "base/near_names.hpp"
#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "io/number.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch::io {
namespace {

constexpr std::size_t kMostTitleRows = 50;

// The size in bytes of the white space character that begins a text, or 0.
std::size_t blank_at(std::string_view text) noexcept {
  if (static_cast<unsigned char>(text[0]) <= ' ') return 1;
  if (static_cast<unsigned char>(text[0]) < 0x80) return 0;
  for (const std::string_view wide :
       {"\xC2\xA0", "\xE2\x80\x8B", "\xE2\x80\xAF", "\xE3\x80\x80", "\xEF\xBB\xBF"}) {
    if (text.starts_with(wide)) return wide.size();
  }
  return 0;
}

template <class TextOf>
bool has_texts(const Titles& titles, std::size_t width, const TextOf& text_of) {
  if (width != titles.size()) return false;
  for (std::size_t i = width; i > 0; --i) {
    if (stripped(text_of(i - 1)) != titles[i - 1]) return false;
  }
  return true;
}

}  // namespace

std::string_view stripped(std::string_view text) noexcept {
  while (!text.empty()) {
    const std::size_t blank = blank_at(text);
    if (blank == 0) break;
    text.remove_prefix(blank);
  }
  while (!text.empty()) {
    std::size_t last = text.size() - 1;  // where the last character begins
    while (last > 0 && (static_cast<unsigned char>(text[last]) & 0xC0U) == 0x80U) --last;
    if (blank_at(text.substr(last)) == 0) break;
    text.remove_suffix(text.size() - last);
  }
  return text;
}

TableHead::Row::Row(const Table& table)
    : text(table.record()), record(text.size()), place(table.place()) {
  cells.reserve(table.size());
  for (std::size_t i = 0; i < table.size(); ++i) {
    text += table[i].text;
    cells.push_back({static_cast<std::uint32_t>(text.size()), table[i].kind, table[i].quoted});
  }
  if (!std::in_range<std::uint32_t>(text.size())) table.refuse("4 GiB in a row", "a shorter one");
}

TableHead::TableHead(const char* op, std::string path, Errc code, Table& table, HeadSize size) {
  op_ = op;
  path_ = std::move(path);
  code_ = code;
  for (std::size_t bytes = 0; rows_.size() < size.rows && bytes < size.bytes;) {
    is_complete_ = !table.next();
    if (is_complete_) break;
    bytes += rows_.emplace_back(table).text.size();
    columns_ = std::max(columns_, table.size());
  }
  names_ = table.names();
  columns_ = std::max(columns_, names_.size());
  skipped_ = table.skipped();
  format_ = table.format();
  delimiter_ = table.delimiter();
}

void TableHead::begin_with(const Table& table) {
  rows_.emplace(rows_.begin(), table);
  columns_ = std::max(columns_, table.size());
}

std::int64_t TableHead::remove_headers(std::size_t first, const Titles& titles) {
  const std::size_t before = rows_.size();
  std::size_t end = std::min(first, before);
  for (std::size_t row = end; row < before; ++row) {
    if (has_texts(titles, width(row), [&](std::size_t i) { return untrimmed(row, i); })) continue;
    if (end != row) rows_[end] = std::move(rows_[row]);
    ++end;
  }
  rows_.erase(rows_.begin() + static_cast<std::ptrdiff_t>(end), rows_.end());
  return static_cast<std::int64_t>(before - end);
}

bool TableHead::next() {
  if (at_ == rows_.size()) return false;
  cells_.resize(width(at_));
  for (std::size_t i = 0; i < cells_.size(); ++i) cells_[i] = cell(at_, i);
  ++at_;
  return true;
}

Cell TableHead::cell(std::size_t row, std::size_t column) const noexcept {
  const Row& stored = rows_[row];
  if (column >= stored.cells.size()) return kAbsent;
  const auto [end, kind, quoted] = stored.cells[column];
  const std::size_t begin = column == 0 ? stored.record : stored.cells[column - 1].end;
  return {{stored.text.data() + begin, end - begin}, kind, quoted};
}

std::string_view TableHead::value(std::size_t row, std::size_t column) const noexcept {
  const Cell found = cell(row, column);
  return found.kind >= Cell::Kind::null ? std::string_view{} : stripped(found.text);
}

std::vector<std::string> TableHead::values(std::size_t row) const {
  std::vector<std::string> out(width(row));
  for (std::size_t i = 0; i < out.size(); ++i) out[i] = value(row, i);
  return out;
}

void TableHead::refuse_file(std::string_view got, std::string_view expected) const {
  fail_file(spiraltorch::text("got ", got, ", expected ", expected));
}

std::size_t TableHead::find_column(const Titles& titles, std::string_view what,
                                   const std::variant<std::int64_t, std::string>& column) const {
  const ColumnLookup lookup{op_, titles, std::max<std::size_t>(columns_, 1), code_, true};
  return lookup.find(spiraltorch::text(path_, path_.empty() ? "" : ": ", what), column);
}

std::optional<std::size_t> find_header(
    const std::function<std::optional<Titles>(std::size_t)>& cells_of,
    const std::function<bool(std::size_t, const Titles&)>& is_header) {
  for (std::size_t row = 0, above = 0; above <= kMostTitleRows; ++row) {
    const std::optional<Titles> cells = cells_of(row);
    if (!cells) break;
    if (std::ranges::all_of(*cells, [](const std::string& cell) { return cell.empty(); })) continue;
    if (is_header(row, *cells)) return row;
    ++above;
  }
  return {};
}

bool has_titles(const Titles& cells, std::span<const std::string> wanted) {
  const std::unordered_set<std::string_view> titles(cells.begin(), cells.end());
  return std::ranges::all_of(wanted,
                             [&](const std::string& name) { return titles.contains(name); });
}

TitleIndex::TitleIndex(const Titles& titles) {
  for (std::size_t i = 0; i < titles.size(); ++i) {
    exact_[titles[i]].push_back(i);
    small_[small_letters(titles[i])].push_back(i);
  }
}

std::span<const std::size_t> TitleIndex::named(const std::string& name) const {
  const auto found = exact_.find(name);
  return found != exact_.end() ? found->second : std::span<const std::size_t>();
}

std::optional<std::size_t> TitleIndex::find(const std::string& name) const {
  if (const auto exact = named(name); !exact.empty()) return exact.front();
  const auto like = small_.find(small_letters(name));
  if (like == small_.end() || like->second.size() > 1) return {};
  return like->second.front();
}

std::optional<std::size_t> find_title(const Titles& titles, const std::string& name) {
  return TitleIndex(titles).find(name);
}

bool repeats_header(const Table& record, const Titles& titles) {
  return has_texts(titles, record.size(), [&](std::size_t i) { return record.text(i); });
}

bool is_distinct_header(const Titles& titles) {
  const auto is_word = [](const std::string& title) { return !title.empty() && !number_of(title); };
  return titles.size() > 1 && std::ranges::any_of(titles, is_word);
}

FoundHeader read_header(const char* op, Table& table, Titles wanted) {
  for (std::string& name : wanted) name = std::string(trimmed(name));
  const auto record = [&table](std::size_t row) {
    FoundHeader out{{}, {}, row};
    for (std::size_t i = 0; i < table.size(); ++i) {
      out.titles.emplace_back(trimmed(out.untrimmed.emplace_back(table.text(i))));
    }
    return out;
  };
  FoundHeader first = record(0);
  const auto is_header = [&wanted](std::size_t, const Titles& cells) {
    const TitleIndex index(cells);
    return std::ranges::all_of(wanted, [&](auto& name) { return index.find(name).has_value(); });
  };
  if (is_header(0, first.titles)) return first;
  const auto row = find_header(
      [&](std::size_t r) {
        return r == 0 || table.next() ? std::optional(record(r).titles) : std::nullopt;
      },
      is_header);
  if (!row) return first;
  warn_data(text("[", op, "] the header is in line ", table.place().line,
                 ", and everything above it is left out"));
  return record(*row);
}

std::size_t ColumnLookup::find(std::string_view what,
                               const std::variant<std::int64_t, std::string>& column) const {
  std::string message = text(what, ": got column ");
  if (const auto* number = std::get_if<std::int64_t>(&column)) {
    if (*number >= 0 && std::cmp_less(*number, width)) return static_cast<std::size_t>(*number);
    message += text(*number, ", expected a value in [0, ", width, ")");
  } else {
    const auto& name = std::get<std::string>(column);
    message += text("'", shown(name), "'");
    if (!index) index.emplace(titles);
    if (const auto found = index->find(name)) {
      const auto twins = index->named(name);
      if (!unique || twins.size() < 2) return *found;
      fail(Errc::invalid_value, op,
           text(message, ", which columns ", twins[0], " and ", twins[1],
                " are named, expected the number of one"));
    }
    message += titles.empty()
                   ? text(" of a table that names none, expected ",
                          width == 0 ? "a header" : text("0 to ", width - 1))
                   : text(", expected one of ", shown_names(titles), did_you_mean(name, titles));
  }
  if (format_error) throw FormatError(op, message, code);
  fail(code, op, message);
}

}  // namespace spiraltorch::io
