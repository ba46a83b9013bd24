#include "view/node_attributes.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <memory>
#include <optional>
#include <string>
#include <unordered_set>
#include <utility>
#include <vector>

#include "base/shown.hpp"
#include "hierarchy/read/layout_detector.hpp"
#include "hierarchy/read/multi_table.hpp"
#include "hierarchy/read/table_layout.hpp"
#include "io/decimal.hpp"
#include "io/number.hpp"
#include "io/table.hpp"
#include "io/table_head.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

// What a table says of a hierarchy's nodes besides their parents.
namespace spiraltorch::detail {
namespace {

struct ShownColumn {
  const char* use;
  std::size_t place;
  std::vector<std::string> cells;  // by node
};

std::unique_ptr<io::Table> open_rows(const ViewOptions& options) {
  if (options.rows != nullptr) return io::open_table("view", options.rows);
  require(!options.table.empty(), Errc::invalid_value, "view", "these columns need a table");
  io::TableOptions how = read::table_options("view", options.reading);
  how.graphs = false;
  return io::open_table("view", options.table, how);
}

// By name; where none has it, by number.
std::size_t place_of(const std::string& column, const char* use,
                     const std::vector<std::string>& titles, std::size_t columns) {
  std::size_t number = 0;
  const char* end = column.data() + column.size();
  const auto read = std::from_chars(column.data(), end, number);
  const bool numbered = read.ec == std::errc() && read.ptr == end && number < columns;
  if (numbered && !io::has_titles(titles, {&column, 1})) return number;
  return io::ColumnLookup{"view", titles, columns}.find(use, column);
}

// As people write numbers: "1,250.50", "1.250,50 €".
std::optional<double> number_in(std::string_view cell, io::Decimal decimal) {
  auto number = io::number_of(cell, decimal.mark);
  if (!number) number = io::amount_of(cell, decimal);
  return number && std::isfinite(*number) ? number : std::nullopt;
}

io::Decimal decimal_in(io::TableHead& sample, const ShownColumn& column) {
  sample.rewind();
  return io::decimal_of(sample, {&column.place, 1});
}

// Where a column holds numbers alone, the page shows steps and reads them as JavaScript does.
void write_plainly(ShownColumn& column, io::Decimal decimal) {
  constexpr std::size_t kKinds = 8;  // up to which there are no steps, see page/kinds.js
  std::vector<std::string> plain(column.cells.size());
  std::unordered_set<double> values;
  for (std::size_t i = 0; i < plain.size(); ++i) {
    if (column.cells[i].empty()) continue;
    const auto number = number_in(column.cells[i], decimal);
    if (!number) return;
    plain[i] = text(*number);
    values.insert(*number);
  }
  if (values.size() > kKinds) column.cells = std::move(plain);
}

Json sizes_of(const ShownColumn& column, const std::string& title, io::Decimal decimal) {
  std::vector<double> out;
  bool any = false;
  for (const std::string& cell : column.cells) {
    out.push_back(std::max(0.0, number_in(cell, decimal).value_or(0.0)));
    any = any || out.back() > 0.0;
  }
  if (any) return out;
  const auto filled = std::find_if_not(column.cells.begin(), column.cells.end(),
                                       [](const std::string& cell) { return cell.empty(); });
  fail(Errc::invalid_value, "view",
       text("size: got column '", shown(title), "' without a number above 0",
            filled == column.cells.end() ? "" : text(", with '", shown(*filled), "'"),
            ", expected numbers"));
}

}  // namespace

Json view_cells(const ViewOptions& options, const std::vector<std::string>& names,
                const FindNode& find, const Hierarchy* hierarchy) {
  const ViewColumns& requested = options.columns;
  const std::array<std::pair<const char*, const std::optional<std::string>*>, 5> uses{
      {{"link", &requested.link},
       {"image", &requested.image},
       {"text", &requested.text},
       {"colour", &requested.colour},
       {"size", &requested.size}}};
  Json out = Json::object();
  if (std::none_of(uses.begin(), uses.end(),
                   [](const auto& use) { return use.second->has_value(); })) {
    if (!options.table.empty() || options.rows != nullptr) {
      warn("[view] table is ignored without a column to show: link, image, text, colour or size");
    }
    return out;
  }
  const auto table = open_rows(options);
  io::TableHead sample("view", options.table, Errc::invalid_value, *table);
  const read::TableLayout titled = read::detect_titles(sample, options.reading.header);
  std::vector<ShownColumn> columns;
  for (const auto& [use, column] : uses) {
    if (!*column) continue;
    columns.push_back({use, place_of(**column, use, titled.titles, sample.columns()),
                       std::vector<std::string>(names.size())});
  }
  const CellNodes nodes(names, find);
  const std::size_t key = key_column(sample, titled, nodes, hierarchy);
  std::vector<bool> known(names.size());  // of several records of a node the first counts
  const auto take = [&](const io::Table& record) {
    const std::int64_t node =
        nodes.node([&](std::size_t c) { return io::trimmed(record.text(c)); }, key);
    if (node < 0 || known[static_cast<std::size_t>(node)]) return;
    known[static_cast<std::size_t>(node)] = true;
    for (ShownColumn& column : columns) {
      if (record.missing(column.place)) continue;
      column.cells[static_cast<std::size_t>(node)] = io::trimmed(record.text(column.place));
    }
  };
  sample.rewind(titled.skip);
  while (const io::Table* record = sample.next_in(*table)) {
    check_interrupt();
    take(*record);
  }
  for (ShownColumn& column : columns) {
    const std::string_view use = column.use;
    if (use == "colour") write_plainly(column, decimal_in(sample, column));
    out.set(use, use == "size" ? sizes_of(column, *requested.size, decimal_in(sample, column))
                               : Json(column.cells));
  }
  return out;
}

}  // namespace spiraltorch::detail
