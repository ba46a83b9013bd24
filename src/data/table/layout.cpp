#include "data/table/layout.hpp"

#include <algorithm>
#include <vector>

#include "io/number.hpp"

namespace spiraltorch::table {
namespace {

using Lines = std::vector<std::string_view>;

// The first lines with a value, those that begin with "#" last.
Lines first_lines(std::string_view head, char line_end) {
  constexpr std::size_t kMost = 32;
  Lines out;
  while (!head.empty() && out.size() < kMost) {
    std::string_view line = head.substr(0, head.find(line_end));
    head.remove_prefix(std::min(line.size() + 1, head.size()));
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (!io::trimmed(line).empty()) out.push_back(line);
  }
  std::stable_partition(out.begin(), out.end(), [](auto line) { return !line.starts_with('#'); });
  return out;
}

// Whether a cell of the line is that name. With the delimiter 0 the line is one cell.
bool line_has(std::string_view line, char delimiter, std::string_view name) {
  for (std::size_t begin = 0; begin <= line.size();) {
    const std::size_t end = std::min(line.find(delimiter, begin), line.size());
    std::string_view cell = io::trimmed(line.substr(begin, end - begin));
    if (cell.size() > 1 && cell.front() == '"' && cell.back() == '"') {
      cell = cell.substr(1, cell.size() - 2);
    }
    if (cell == io::trimmed(name)) return true;
    begin = end + 1;
  }
  return false;
}

io::Layout layout_by(std::string_view line, char delimiter) {
  return {delimiter, delimiter == ' ', io::count_cells(line, delimiter, delimiter == ' ')};
}

io::Layout by_header(const dataset::TableEncoding::State& encoding, const Lines& lines,
                     const io::Layout& found) {
  for (const std::string_view line : lines) {
    for (const char delimiter : {'\0', found.delimiter, encoding.delimiter, '\t', ',', ';', '|'}) {
      const auto is_there = [&](const LearntColumn& column) {
        return line_has(line, delimiter, column.name);
      };
      if (!std::all_of(encoding.learnt.begin(), encoding.learnt.end(), is_there)) continue;
      const io::Layout own = layout_by(line, delimiter);
      // R quotes names, and has none for its column of row names.
      const bool row_names = line.starts_with('"') && lines.size() > 1 &&
                             lines[1].starts_with('"') &&
                             layout_by(lines[1], found.delimiter).width == own.width + 1;
      return row_names ? found : own;
    }
  }
  return found;
}

io::Layout by_width(const dataset::TableEncoding::State& encoding, std::string_view line,
                    const io::Layout& found) {
  if (encoding.delimiter == '\0') return found;
  const io::Layout own = layout_by(line, encoding.delimiter);
  if (own.width != encoding.table_width && own.width + 1 != encoding.table_width) return found;
  if (own.width > 1) return own;
  // Commas and spaces occur inside texts and numbers, so these delimiters need more evidence.
  return found.delimiter == ',' || found.delimiter == ' ' ? io::Layout{} : found;
}

}  // namespace

io::Layout layout_of_new_rows(const dataset::TableEncoding::State& encoding, std::string_view head,
                              char line_end, const io::Layout& found) {
  const Lines lines = first_lines(head, line_end);
  if (lines.empty()) return found;
  return encoding.positional ? by_width(encoding, lines[0], found)
                             : by_header(encoding, lines, found);
}

}  // namespace spiraltorch::table
