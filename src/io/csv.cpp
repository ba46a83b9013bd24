#include "io/csv.hpp"

#include <algorithm>
#include <utility>

#include "base/shown.hpp"
#include "io/formulas.hpp"
#include "io/number.hpp"

namespace spiraltorch::io {
namespace {

// Returns the delimiter that a line such as "sep=;" declares, or 0 for any other line.
char named_separator(std::string_view line) {
  if (line.size() > 2 && line.front() == '"' && line.back() == '"') {
    line = line.substr(1, line.size() - 2);
  }
  const bool named = line.size() == 5 && (line.starts_with("sep=") || line.starts_with("SEP="));
  return named ? line[4] : '\0';
}

// Whether a cell may begin with a quote, possibly after spaces.
bool opens(std::string_view line, std::size_t begin, char quote) noexcept {
  if (begin >= line.size() || (line[begin] != quote && line[begin] != ' ')) return false;
  const std::size_t first = line.find_first_not_of(' ', begin);
  return first != kNone && line[first] == quote;
}

// Whether each line below the first begins and ends with a cell in single quotes: 'a';'b'.
bool has_single_quotes(std::string_view head, char line_end) {
  std::size_t lines = 0;
  for (std::size_t end = head.find(line_end); end != kNone; end = head.find(line_end)) {
    head.remove_prefix(end + 1);
    const std::string_view line = trimmed(head.substr(0, head.find_first_of("\r\n")));
    if (line.empty()) continue;
    if (line[0] != '\'' || line.back() != '\'' || std::ranges::count(line, '\'') < 4) return false;
    ++lines;
  }
  return lines > 1;
}

}  // namespace

CsvTable::CsvTable(LineReader lines, const TableOptions& options)
    : lines_(std::move(lines)),
      comment_(options.comment),
      of_numbers_(options.of_numbers),
      of_samples_(options.of_samples),
      check_(options.check_text),
      is_guarded_(options.guard_formulas) {
  op_ = lines_.op();
  path_ = lines_.path();
  code_ = options.code;
  layout_.delimiter = options.delimiter.value_or('\0');
  const char end = lines_.end();
  read_separator();
  std::string_view first = head();
  quote_ = options.quote ? *options.quote : has_single_quotes(first, end) ? '\'' : '"';
  std::string requoted;  // a copy with double quotes, in which the layout is detected
  if (quote_ != '"') {
    for (const char c : first) requoted += c == quote_ ? '"' : c == '"' ? quote_ : c;
    first = requoted;
  }
  const char given = layout_.delimiter;
  layout_ = options.continues
                ? layout_after(*options.continues, first, lines_.at_end(), end, comment_)
                : layout_of(first, lines_.at_end(), end, comment_, given);
  if (options.relayout) layout_ = options.relayout(first, end, layout_);
  if (!of_numbers_) return;
  if (layout_.width < 2) layout_ = layout_of(first, lines_.at_end(), end, "", given);
  if (given != ' ') return;
  const std::size_t words = aligned_width(first, lines_.at_end(), end, comment_);
  if (words > 0) layout_ = {' ', true, words};
}

CsvTable::CsvTable(LineReader lines, const CsvTable& like, bool part)
    : lines_(std::move(lines)),
      layout_(like.layout_),
      comment_(like.comment_),
      quote_(like.quote_),
      of_numbers_(like.of_numbers_),
      of_samples_(like.of_samples_),
      check_(like.check_),
      is_guarded_(like.is_guarded_) {
  op_ = like.op_;
  path_ = like.path_;
  code_ = like.code_;
  if (!part) read_separator();
}

// Returns the first unread lines.
std::string_view CsvTable::head() { return lines_.ahead_lines(kHead); }

void CsvTable::read_separator() {
  std::string_view line = head().substr(0, head().find(lines_.end()));
  if (line.ends_with('\r')) line.remove_suffix(1);
  const char separator = named_separator(line);
  if (separator == '\0') return;
  (void)lines_.next();
  if (layout_.delimiter == '\0') layout_.delimiter = separator;
}

bool CsvTable::next() {
  while (lines_.next()) {
    const std::string_view line = lines_.line();
    if (!line.empty()) {
      if (check_) lines_.check_text();
      if (!comment_.empty() && line.starts_with(comment_) && is_comment(line)) continue;
      if (is_ruling(line) || (layout_.width > 1 && is_fence(line))) {
        if (begun_ && layout_.delimiter != '|' && !layout_.runs && has_width(line)) {
          count_like_row();
        }
        continue;
      }
      split(line);
      if (!is_blank()) {
        if (is_guarded_ && lines_.line().find('\'') != kNone) strip_guards();
        begun_ = true;
        return true;
      }
    }
    if (is_empty_row(lines_.line())) {
      cells_.assign(layout_.width, Cell{});
      return true;
    }
    ++skipped_.blank;
  }
  cells_.clear();
  return false;
}

bool CsvTable::has_width(std::string_view line) const {
  return count_cells(line, layout_.delimiter, layout_.runs) == layout_.width;
}

void CsvTable::count_like_row() noexcept {
  if (skipped_.like_rows++ == 0) skipped_.first_like_row = lines_.number();
}

bool CsvTable::is_empty_row(std::string_view line) {
  const bool has_cells = line.find('"') != kNone || (!layout_.runs && layout_.delimiter != '\0' &&
                                                     line.find(layout_.delimiter) != kNone);
  if (of_samples_ && has_cells) return true;
  const bool single = of_samples_ && layout_.width == 1;
  // In a single column, an empty line is a missing value, except at the end of the file.
  if (single && lines_.ahead(kHead).find_first_not_of(" \t\r\n") != kNone) return true;
  if (single && !lines_.at_end()) return true;
  if (begun_ && (has_cells || single)) count_like_row();
  return false;
}

// Returns whether a line with the comment prefix is a comment, and counts it if so. For example,
// "#metal,music" is a row, but "# metal, music" is a comment.
bool CsvTable::is_comment(std::string_view line) {
  const std::string_view rest = line.substr(comment_.size());
  const bool blank = rest.empty() || rest[0] == ' ' || rest[0] == '\t';
  const bool any = of_numbers_ || (of_samples_ && !layout_.runs);
  if (comment_ == "#" && (any || (!blank && layout_.width > 1)) && has_width(line)) return false;
  if (cells_.empty()) skipped_.heading = trimmed(rest);
  if (begun_) count_like_row();
  ++skipped_.comments;
  return true;
}

bool CsvTable::is_blank() const noexcept {
  const auto blank = [](const Cell& cell) {
    return cell.text.empty() || cell.text.find_first_not_of(" \t") == kNone;
  };
  return std::all_of(cells_.begin(), cells_.end(), blank);
}

std::size_t CsvTable::cell_end(std::string_view line, std::size_t begin) const noexcept {
  if (layout_.runs) return std::min(line.find_first_of(blanks(), begin), line.size());
  const std::size_t end = layout_.delimiter == '\0' ? kNone : line.find(layout_.delimiter, begin);
  return std::min(end, line.size());
}

// The start of the cell after the one that ends at `end`; npos if it was the last.
std::size_t CsvTable::next_cell(std::string_view line, std::size_t end) const noexcept {
  if (end == line.size()) return kNone;
  return layout_.runs ? line.find_first_not_of(blanks(), end) : end + 1;
}

void CsvTable::split(std::string_view line) {
  cells_.clear();
  for (std::size_t begin = first_cell(line); begin != kNone;) {
    if (opens(line, begin, quote_)) return split_quoted();
    const std::size_t end = cell_end(line, begin);
    cells_.push_back({.text = line.substr(begin, end - begin)});
    begin = next_cell(line, end);
  }
}

// Splits a record with quotes. Its cells are copied, and may span lines.
void CsvTable::split_quoted() {
  text_.clear();
  parts_.clear();
  for (std::size_t begin = first_cell(lines_.line()); begin != kNone;) {
    const std::size_t quote = opening_quote(begin);
    if (quote != kNone) begin = take_quoted(quote);
    const std::string_view line = lines_.line();
    const std::size_t end = cell_end(line, begin);
    const std::string_view rest = line.substr(begin, end - begin);
    if (quote == kNone || !trimmed(rest).empty()) text_.append(rest);
    parts_.push_back({text_.size(), quote != kNone});
    begin = next_cell(line, end);
  }
  cells_.clear();
  std::size_t begin = 0;
  for (const Part& part : parts_) {
    const std::string_view text = std::string_view(text_).substr(begin, part.end - begin);
    cells_.push_back({.text = text, .quoted = part.quoted});
    begin = part.end;
  }
}

void CsvTable::strip_guards() {
  unguarded_.resize(cells_.size());
  for (std::size_t i = 0; i < cells_.size(); ++i) {
    cells_[i].text = unguarded_[i] = unguarded(cells_[i].text);
  }
}

// The position of the cell's opening quote; npos if it has none, or if the quote is literal.
std::size_t CsvTable::opening_quote(std::size_t begin) {
  const std::string_view line = lines_.line();
  if (!opens(line, begin, quote_)) return kNone;
  const char delimiter = layout_.delimiter;
  const std::size_t quote = line.find(quote_, begin);
  if (quote == begin && delimiter != '\t' && delimiter != '\0') return quote;
  Quoted text = quoted_text(line, quote + 1, delimiter, quote_);
  if (text.open && quote == begin) text = quoted_text(lines_.ahead(kHead), 0, delimiter, quote_);
  return text.end == kNone ? kNone : quote;
}

// Appends a quoted cell's text, and returns the position after its closing quote.
std::size_t CsvTable::take_quoted(std::size_t quote) {
  for (std::size_t begin = quote + 1;;) {
    const std::string_view line = lines_.line();
    const std::size_t end = line.find(quote_, begin);
    text_.append(line.substr(begin, end - begin));
    if (end != kNone) {
      if (end + 1 == line.size() || line[end + 1] != quote_) return end + 1;
      text_.push_back(quote_);
      begin = end + 2;
      continue;
    }
    begin = line.size();  // the position of the line feed that `join` adds
    if (!lines_.join()) refuse("an open quote", "a closed one", parts_.size());
    if (check_) lines_.check_text(begin);
  }
}

void put_quoted(std::string& out, std::string_view cell) {
  out += '"';
  for (const char c : cell) out.append(c == '"' ? 2 : 1, c);
  out += '"';
}

void put_row(std::string& out, const ResultTable::Row& row, const CsvStyle& style) {
  for (const ResultTable::Cell& cell : row) {
    if (const auto* integer = std::get_if<std::int64_t>(&cell)) {
      out += std::to_string(*integer);
    } else if (const auto* number = std::get_if<double>(&cell)) {
      out += style.number_text(*number);
    } else if (const auto* truth = std::get_if<bool>(&cell)) {
      out += *truth ? "true" : "false";
    } else if (const auto given = std::get<std::string_view>(cell); !given.empty()) {
      style.put_text(out, style.guard_formulas ? guarded(given) : given);
    }
    out += style.delimiter;
  }
  out.back() = '\n';
}

void write_csv(const ResultTable& table, const CsvStyle& style, const PutText& put) {
  std::string out;
  for (const auto& column : table.columns) {
    (out += style.guard_formulas ? guarded(column.name) : column.name) += style.delimiter;
  }
  out.back() = '\n';
  table.for_each_row([&](const ResultTable::Row& row) {
    put_row(out, row, style);
    if (out.size() < kPiece) return;
    put(out);
    out.clear();
  });
  put(out);
}

std::string csv_text(const ResultTable& table, const CsvStyle& style) {
  std::string out;
  write_csv(table, style, [&out](std::string_view piece) { out += piece; });
  return out;
}

}  // namespace spiraltorch::io

std::string spiraltorch::to_text(const ResultTable& table) {
  if (table.columns.empty() || !table.for_each_row) return {};
  const auto put_text = [](std::string& out, std::string_view cell) {
    for (const char c : printable(cell)) out += c == '\t' ? ' ' : c;
  };
  return io::csv_text(table, {.delimiter = '\t', .put_text = put_text});
}
