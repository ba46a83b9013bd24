// Formats a table and its columns as text.
#include <algorithm>
#include <array>

#include "base/columns.hpp"
#include "base/shown.hpp"
#include "base/strings.hpp"
#include "data/table/source.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

constexpr std::size_t kParts = 5;
constexpr std::size_t kMostLines = 60;  // the maximum number of columns to show
using Line = std::array<std::string, kParts>;

std::string short_text(std::string_view text) {
  constexpr std::size_t kWidest = 33;
  return cut_to_width(text, kWidest);
}

std::string headline(const dataset::Table::State& state) {
  const std::int64_t rows = state.records->rows();
  std::string out =
      text(state.path, state.path.empty() ? "" : ": ", rows, rows == 1 ? " row" : " rows",
           ", target '", shown(state.target.name), "': ");
  if (state.classes.empty()) {
    out += text("a number from ", state.target.least, " to ", state.target.most);
  } else {
    constexpr std::ptrdiff_t kMost = 10;
    const auto count = std::ssize(state.classes);
    std::vector<std::string> first(state.classes.begin(),
                                   state.classes.begin() + std::min(kMost, count));
    for (std::string& name : first) name = short_text(shown(name));
    out += text(count, " classes, ", join(first, ", "), count > kMost ? ", …" : "");
  }
  if (state.left_out > 0) {
    out += text("; ", state.left_out, state.left_out == 1 ? " row" : " rows",
                " without a target left out");
  }
  return out;
}

}  // namespace

std::string dataset::Table::repr() const {
  std::vector<Line> lines{{"column", "kind", "missing", "examples", "why"}};
  for (const TableColumn& column : columns()) {
    if (lines.size() > kMostLines) break;
    lines.push_back({short_text(shown(column.name)), std::string(kind_name(column.kind)),
                     text(column.gaps), short_text(join(column.examples, ", ")), column.why});
  }
  std::array<std::size_t, kParts> widths{};
  for (const Line& line : lines) {
    for (std::size_t i = 0; i < kParts; ++i) widths[i] = std::max(widths[i], column_width(line[i]));
  }
  std::string out = headline(*state_);
  for (const Line& line : lines) {
    out += "\n ";
    for (std::size_t i = 0; i < kParts; ++i) {
      const std::string blanks(widths[i] - column_width(line[i]), ' ');
      const bool number = i == 2;
      out += text(i == 0 ? " " : "  ", number ? blanks : "", line[i],
                  number || i + 1 == kParts ? "" : blanks);
    }
  }
  if (columns().size() > kMostLines)
    out += text("\n  and ", columns().size() - kMostLines, " more");
  return out;
}

std::string dataset::to_text(const TableColumn& c) {
  return text("TableColumn('", c.name, "', ", kind_name(c.kind), ", ", c.why, ")");
}

std::string dataset::to_text(const EncodedColumn& c) {
  return text("EncodedColumn('", c.name, "', ", kind_name(c.kind), ", first=", c.first,
              ", width=", c.width, ")");
}

}  // namespace spiraltorch
