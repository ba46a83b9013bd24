#include "io/graph/paths_lines.hpp"

#include <algorithm>
#include <map>

#include "io/delimiter.hpp"
#include "io/number.hpp"

namespace spiraltorch::io {
namespace {

constexpr std::size_t kFirstLines = 500;

// Whether a comma is part of a name: true for "Fish, bony", false for "12, Fish".
bool comma_in_text(std::string_view line) {
  const std::size_t first = line.find(',');
  if (number_of(line.substr(0, first))) return false;
  for (std::size_t i = first; i != kNone; i = line.find(',', i + 1)) {
    if (i + 1 == line.size() || line[i + 1] != ' ') return false;
  }
  return true;
}

bool fall_into_cells(const TextLines& lines, char delimiter) {
  std::map<std::size_t, std::size_t> widths;
  bool in_text = delimiter == ',';
  std::size_t split = 0;
  for (const std::string_view line : lines) {
    const std::size_t cells = count_cells(line, delimiter, false);
    if (cells == 1) continue;
    ++split;
    ++widths[cells];
    in_text = in_text && comma_in_text(line);
  }
  if (delimiter == '\t') return 2 * split >= lines.size();
  return !in_text && std::any_of(widths.begin(), widths.end(), [&](const auto& width) {
    return 10 * width.second >= 9 * lines.size();
  });
}

// Whether a line ends inside a quoted cell.
bool leaves_cell_open(std::string_view line) {
  const bool quoted = line.find(",\"") != kNone || line.find(";\"") != kNone;
  return quoted && std::count(line.begin(), line.end(), '"') % 2 == 1;
}

}  // namespace

TextLines first_lines(std::string_view head) {
  TextLines out;
  while (!head.empty() && out.size() < kFirstLines) {
    const std::string_view line = head.substr(0, head.find_first_of("\r\n"));
    head.remove_prefix(std::min(line.size() + 1, head.size()));
    if (!trimmed(line).empty() && !is_ruling(line)) out.push_back(line);
  }
  return out;
}

bool is_remark(std::string_view line, std::string_view joint) noexcept {
  if (!line.starts_with('#')) return false;
  const bool blank = line.size() == 1 || line[1] == ' ' || line[1] == '\t';
  return blank || joint.empty() || line.find(joint) == kNone;
}

void drop_remarks(TextLines& lines, std::string_view joint) {
  std::erase_if(lines, [joint](std::string_view line) { return is_remark(line, joint); });
}

bool have_cells(const TextLines& lines, std::string_view joint) {
  constexpr std::string_view kDelimiters = "\t,;|";
  if (std::any_of(lines.begin(), lines.end(), leaves_cell_open)) return true;
  return !lines.empty() && std::any_of(kDelimiters.begin(), kDelimiters.end(), [&](char d) {
    return joint.find(d) == kNone && fall_into_cells(lines, d);
  });
}

}  // namespace spiraltorch::io
