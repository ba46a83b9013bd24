#include "io/delimiter.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "io/number.hpp"

namespace spiraltorch::io {
namespace {

constexpr std::size_t kRecords = 200;  // the sample size
using Records = std::vector<std::string_view>;

/// The first lines, and how they are split into records.
struct Head {
  std::string_view text;
  bool whole;
  char line_end;
  std::string_view comment;
};

// The length of the first record, including line ends inside quotes.
std::size_t record_length(std::string_view text, char delimiter, char line_end) {
  for (std::size_t i = 0, begin = 0; i < text.size(); ++i) {
    if (text[i] == line_end) return i;
    if (text[i] == '"' && i == begin) {
      const std::size_t end = quoted_text(text, i + 1, delimiter).end;
      if (end != kNone) i = end - 1;
    }
    if (text[i] == delimiter) begin = i + 1;
  }
  return text.size();
}

Records records_of(const Head& head, char delimiter) {
  Records out;
  for (std::string_view left = head.text; !left.empty() && out.size() < kRecords;) {
    std::string_view line = left.substr(0, record_length(left, delimiter, head.line_end));
    // Drop a line that is cut off by the end of the sample.
    if (line.size() == left.size() && !head.whole && !out.empty()) break;
    left.remove_prefix(std::min(line.size() + 1, left.size()));
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (line.find_first_not_of(" \t") == kNone || is_ruling(line) || is_fence(line)) continue;
    if (head.comment.empty() || !line.starts_with(head.comment)) out.push_back(line);
  }
  return out;
}

/// How well a delimiter fits the first records.
struct Fit {
  std::size_t records = 0;
  std::size_t split = 0;  // records with more than one cell
  std::size_t width = 1;  // the most common number of cells
  std::size_t equal = 0;  // records of that width
  bool unnamed = false;   // the first record is one cell short, as R writes row names

  [[nodiscard]] bool even() const {
    return width > 1 && 10 * (equal + (unnamed ? 1 : 0)) >= 9 * records;
  }
  [[nodiscard]] bool usual() const {
    return width > 1 && (split == records || 2 * equal > records);
  }
};

Fit fit_of(const Records& records, char delimiter) {
  std::map<std::size_t, std::size_t> widths;
  Fit out{.records = records.size()};
  for (const std::string_view record : records) {
    const std::size_t cells = count_cells(record, delimiter, delimiter == ' ');
    ++widths[cells];
    out.split += cells > 1 ? 1 : 0;
  }
  for (const auto& [width, count] : widths) {
    if (count <= out.equal) continue;
    out.width = width;
    out.equal = count;
  }
  out.unnamed = out.equal > 1 && out.width > 2 &&
                count_cells(records[0], delimiter, delimiter == ' ') + 1 == out.width;
  return out;
}

/// Where all of a sample's commas are: inside numbers ("0,5"), inside prose ("Fish, bony"), or
/// inside either (`in_cells`).
struct Commas {
  bool in_numbers = true;
  bool in_cells = true;
  bool in_text = true;
};

Commas commas_of(const Records& records) {
  Commas out;
  for (const std::string_view r : records) {
    for (std::size_t i = r.find(','); i != kNone; i = r.find(',', i + 1)) {
      const bool last = i + 1 == r.size();
      const bool text = !last && r[i + 1] == ' ';
      const bool number = !last && i > 0 && is_digit(r[i - 1]) && is_digit(r[i + 1]);
      out.in_text = out.in_text && text;
      out.in_numbers = out.in_numbers && number;
      out.in_cells = out.in_cells && (text || number);
    }
  }
  return out;
}

// Whether every record's first word ends in a colon, as in "dog: mammal".
bool all_end_in_colons(const Records& records) {
  return std::all_of(records.begin(), records.end(), [](std::string_view r) {
    const std::size_t colon = r.find(':');
    return colon != kNone && r.find(": ") == colon && r.find(':', colon + 1) == kNone;
  });
}

// Detects the layout of a table whose title rows have no delimiter and outnumber its records. The
// header is the first line whose first delimiter is not followed by a space, as it would be in
// prose, and it must have no digit. If a supposed title recurs in the table, it is a root node, and
// the result is nullopt.
std::optional<Layout> layout_below_titles(const Records& records, const Fit& blanks) {
  constexpr std::string_view kDelimiters = "\t,;";
  constexpr std::size_t kFewestRecords = 3;
  const auto header = std::ranges::find_if(records, [&](std::string_view record) {
    const std::size_t at = record.find_first_of(kDelimiters);
    return at != kNone && !record.substr(at + 1).starts_with(' ');
  });
  const Records table(header, records.end());
  if (header == records.begin() || table.size() < kFewestRecords) return {};
  if (std::ranges::any_of(*header, is_digit)) return {};
  if (blanks.even() && count_cells(*header, ' ', true) == blanks.width) return {};
  const auto appears = [&](std::string_view title) {
    return std::ranges::any_of(table, [&](std::string_view r) { return r.find(title) != kNone; });
  };
  const char delimiter = (*header)[header->find_first_of(kDelimiters)];
  const Fit fit = fit_of(table, delimiter);
  const bool are_commas_in_cells = delimiter == ',' && commas_of(table).in_cells;
  if (!fit.even() || are_commas_in_cells || std::any_of(records.begin(), header, appears))
    return {};
  return Layout{delimiter, false, fit.width};
}

}  // namespace

std::size_t aligned_width(std::string_view text, bool whole, char line_end,
                          std::string_view comment) {
  const Records records = records_of({text, whole, line_end, comment}, ' ');
  if (records.empty()) return 0;
  const auto words = [](std::string_view record) {
    std::string spaced(record);
    std::replace(spaced.begin(), spaced.end(), '\t', ' ');
    return count_cells(spaced, ' ', true);
  };
  const auto cells = [](std::string_view record) { return count_cells(record, ' ', false); };
  const auto even = [&records](const auto& count) {
    return std::all_of(records.begin(), records.end(),
                       [&](std::string_view r) { return count(r) == count(records[0]); });
  };
  return !even(cells) && even(words) ? words(records[0]) : 0;
}

bool is_ruling(std::string_view line) noexcept {
  const std::size_t first = line.find_first_not_of(" (");
  if (first == kNone) return false;
  if (is_digit(line[first])) {  // "(3 rows)", "(1 row affected)", "3 rows in set (0.00 sec)"
    const std::size_t word = line.find_first_not_of("0123456789", first);
    if (word == kNone || !line.substr(word).starts_with(" row")) return false;
    std::string_view rest = line.substr(word + std::string_view(" row").size());
    if (rest.starts_with("(s)")) rest.remove_prefix(3);
    if (rest.starts_with('s')) rest.remove_prefix(1);
    if (first > 0 && line[first - 1] == '(') return rest == ")" || rest == " affected)";
    return rest == " in set" || (rest.starts_with(" in set") && rest.ends_with(" sec)"));
  }
  return line.find_first_not_of("+-=:|,;\t ") == kNone &&
         (line.find("---") != kNone || line.find("===") != kNone);
}

Quoted quoted_text(std::string_view text, std::size_t begin, char delimiter, char quote) {
  const bool strict = delimiter == '\t' || delimiter == '\0';
  const char quote_and_tab[]{quote, '\t'};
  const std::string_view stops(quote_and_tab, delimiter == '\t' ? 2 : 1);
  for (std::size_t i = begin;; ++i) {
    i = text.find_first_of(stops, i);
    if (i == kNone) return {kNone, true};
    if (text[i] != quote) return {kNone, false};
    const char next = ++i < text.size() ? text[i] : '\n';
    if (next == quote) continue;
    const bool ends = next == delimiter || next == '\n' || next == '\r';
    return {!strict || ends ? i : kNone, false};
  }
}

std::size_t count_cells(std::string_view line, char delimiter, bool runs) {
  std::size_t cells = 1;
  std::size_t begin = 0;
  const auto skip = [&] {
    while (runs && begin < line.size() && line[begin] == delimiter) ++begin;
  };
  for (skip();; ++cells) {
    std::size_t from = begin;
    if (begin < line.size() && line[begin] == '"') {
      const std::size_t end = quoted_text(line, begin + 1, delimiter).end;
      if (end != kNone) from = end;
    }
    begin = line.find(delimiter, from);
    if (begin == kNone) return cells;
    ++begin;
    skip();
    if (runs && begin == line.size()) return cells;
  }
}

Layout layout_of(std::string_view text, bool whole, char line_end, std::string_view comment,
                 char given) {
  const Head head{text, whole, line_end, comment};
  const auto records = [&head](char delimiter) { return records_of(head, delimiter); };
  if (given != 0) return {given, false, fit_of(records(given), given).width};
  const Fit tabs = fit_of(records('\t'), '\t');
  if (tabs.split > 0 && 2 * tabs.split >= tabs.records) return {'\t', false, tabs.width};
  const Records by_commas = records(',');
  const Fit commas = fit_of(by_commas, ',');
  const Fit semicolons = fit_of(records(';'), ';');
  const Fit bars = fit_of(records('|'), '|');
  const Fit blanks = fit_of(records(' '), ' ');
  const Fit colons = fit_of(records(':'), ':');
  const Commas stand = commas_of(by_commas);
  const bool comma = commas.even();
  const bool is_all_semicolons = semicolons.even() && semicolons.equal == semicolons.records &&
                                 by_commas.front().find(',') == kNone;
  if (comma && !stand.in_cells && !is_all_semicolons) return {',', false, commas.width};
  if (semicolons.even()) return {';', false, semicolons.width};
  if (bars.even()) return {'|', false, bars.width};
  if (comma && !(stand.in_numbers && blanks.even())) return {',', false, commas.width};
  if (colons.even() && colons.width == 2 && all_end_in_colons(by_commas)) return {':', false, 2};
  if (const auto below = layout_below_titles(by_commas, blanks)) return *below;
  if (blanks.even()) return {' ', true, blanks.width};
  if (commas.usual()) return {',', false, commas.width};
  if (semicolons.usual()) return {';', false, semicolons.width};
  if (!stand.in_text && 10 * commas.split > 7 * commas.records) return {',', false, commas.width};
  return {};
}

Layout layout_after(const Layout& former, std::string_view text, bool whole, char line_end,
                    std::string_view comment) {
  const Layout own =
      layout_of(text, whole, line_end, comment, former.runs ? '\0' : former.delimiter);
  if (own.width < 2 && own.delimiter != '\t') return former;
  if (own.width < 2) return {own.delimiter, false, former.width};
  if (!former.runs || own.delimiter == '\t') return own;
  const Fit blanks = fit_of(records_of({text, whole, line_end, comment}, ' '), ' ');
  return blanks.width == former.width ? former : own;
}

}  // namespace spiraltorch::io
