// Reads node attributes, other than parents, from a table.
#include "view/node_attributes.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <memory>
#include <optional>
#include <set>
#include <tuple>
#include <unordered_set>
#include <utility>

#include "base/shown.hpp"
#include "base/unicode_nfc.hpp"
#include "hierarchy/read/column_roles.hpp"
#include "hierarchy/read/layout_rules.hpp"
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

namespace spiraltorch::detail {
namespace {

// Joins a table of attributes to a view's nodes: detects the column that identifies the node of
// each record, and resolves its cells to rows.

// Resolves a record's cell to a node. Nodes that share a label such as "Other" have names such as
// "Japan/Other", so the cells to the left are used to complete the name.
class CellNodes {
 public:
  // `names` and `find` must outlive this object.
  CellNodes(const std::vector<std::string>& names, const FindNode& find) : find_(find) {
    for (const std::string_view name : names) {
      check_interrupt();
      for (std::size_t i = name.find('/'); i != std::string_view::npos; i = name.find('/', i + 1)) {
        if (i + 1 < name.size()) ends_.insert(name.substr(i + 1));
      }
    }
  }

  template <class Cell>
  [[nodiscard]] std::int64_t node(const Cell& cell, std::size_t column) const {
    std::string name(cell(column));
    std::int64_t node = name.empty() ? -1 : find_(name);
    while (node < 0 && column > 0 && ends_a_name(name)) {
      const std::string_view above = cell(--column);
      if (above.empty()) continue;
      name = text(above, '/', name);
      node = find_(name);
    }
    return node;
  }
  [[nodiscard]] std::int64_t node(std::string_view name) const { return find_(name); }

 private:
  [[nodiscard]] bool ends_a_name(const std::string& end) const {
    return ends_.contains(end) || (may_compose(end) && ends_.contains(composed(end)));
  }

  const FindNode& find_;
  std::unordered_set<std::string_view> ends_;  // what follows each '/' of the names
};

// Chooses the column that identifies each record's node. Counting matches is not enough, because
// row numbers, ranks and counts may all look like node ids.

class KeyChooser {
 public:
  KeyChooser(const io::TableHead& sample, const read::TableLayout& titled, const CellNodes& nodes,
             const Hierarchy* hierarchy)
      : titles_(titled.titles), columns_(sample.columns()) {
    for (std::size_t c = 0; c < columns_.size(); ++c) {
      check_interrupt();
      Column& column = columns_[c];
      for (std::size_t row = titled.skip; row < sample.rows(); ++row) {
        column.nodes.push_back(nodes.node([&](std::size_t i) { return sample.value(row, i); }, c));
      }
      std::unordered_set<std::int64_t> distinct(column.nodes.begin(), column.nodes.end());
      distinct.erase(-1);
      column.distinct = distinct.size();
      column.hits = std::ranges::count_if(column.nodes, [](std::int64_t n) { return n >= 0; });
      most_ = std::max(most_, column.distinct);
      most_hits_ = std::max(most_hits_, column.hits);
    }
    if (hierarchy == nullptr) return;
    read_as_ = hierarchy->report().read_as;
    const auto row = [&](std::int32_t id) {
      return nodes.node(hierarchy->nodes()[static_cast<std::size_t>(id)]);
    };
    for (const Edge& e : hierarchy->edges()) edges_.emplace(row(e.child), row(e.parent));
  }

  // Returns the column that identifies each record's node. Throws `invalid_value` if no column
  // names a node, and warns if another column fits equally well but names other nodes.
  [[nodiscard]] std::size_t choose() const {
    require(most_ > 0, Errc::invalid_value, "view", "the table has no column with names of nodes");
    std::vector<std::pair<Evidence, std::size_t>> candidates;
    for (std::size_t c = 0; c < columns_.size(); ++c) {
      if (was_read_as_child(c)) return c;
      if (4 * columns_[c].distinct >= 3 * most_) candidates.emplace_back(evidence_for(c), c);
    }
    const auto& [evidence, best] =
        *std::ranges::max_element(candidates, {}, &std::pair<Evidence, std::size_t>::first);
    const std::size_t key = find_child_column(best);
    for (const auto& [other_evidence, other] : candidates) {
      if (other_evidence != evidence ||
          columns_[find_child_column(other)].nodes == columns_[key].nodes) {
        continue;
      }
      warn_data(text("[view] table: the columns ", title(key), " and ", title(other),
                     " both name nodes; rows are joined by ", title(key),
                     " (call a column 'id' to join by it)"));
      break;
    }
    return key;
  }

 private:
  struct Column {
    std::vector<std::int64_t> nodes{};  // each record's node, or -1
    std::size_t distinct = 0;
    std::ptrdiff_t hits = 0;
  };
  // The evidence for a column, strongest first: it holds one end of the records' edges; its title
  // suggests node names; the number of distinct nodes that it names; it has a title.
  using Evidence = std::tuple<bool, bool, std::size_t, bool>;

  [[nodiscard]] bool has_title(std::size_t c) const {
    return c < titles_.size() && !titles_[c].empty();
  }
  [[nodiscard]] std::string title(std::size_t c) const {
    return has_title(c) ? text("'", shown(titles_[c]), "'") : text(c);
  }

  // Whether the hierarchy was read with this column as the child, according to `TableLayout::text`.
  // The cells are checked too, since this may be another table with the same title.
  [[nodiscard]] bool was_read_as_child(std::size_t c) const {
    return has_title(c) && read_as_.starts_with(text("child ", title(c), ',')) &&
           10 * columns_[c].hits >= 9 * most_hits_;
  }

  // Whether the two columns form an edge in at least 90% of the records that name a parent.
  [[nodiscard]] bool holds_edges(std::size_t child, std::size_t parent) const {
    const Column &below = columns_[child], &above = columns_[parent];
    if (edges_.empty() || above.hits == 0) return false;
    std::ptrdiff_t misses = 0;
    for (std::size_t row = 0; row < above.nodes.size(); ++row) {
      if (above.nodes[row] < 0 || edges_.contains({below.nodes[row], above.nodes[row]})) continue;
      if (10 * ++misses > above.hits) return false;
    }
    return true;
  }

  [[nodiscard]] Evidence evidence_for(std::size_t c) const {
    check_interrupt();
    bool is_end = false;
    for (std::size_t other = 0; other < columns_.size() && !is_end; ++other) {
      is_end = holds_edges(c, other) || holds_edges(other, c);
    }
    const read::ColumnTitle word =
        has_title(c) ? read::parse_title(titles_[c]) : read::ColumnTitle();
    const bool names_nodes = word.role == read::Role::child || word.word == "id" ||
                             word.word == "name" || word.word == "node";
    return {is_end, names_nodes, columns_[c].distinct, has_title(c)};
  }

  // Returns the lowest child column that is reachable from `column` through pairs of columns that
  // hold edges. A record with a child and its parent describes the child, and a third column may
  // hold that child's children.
  [[nodiscard]] std::size_t find_child_column(std::size_t column) const {
    for (std::size_t moves = 0, other = 0; moves < columns_.size(); ++moves, other = 0) {
      check_interrupt();
      while (other < columns_.size() && !holds_edges(other, column)) ++other;
      if (other == columns_.size()) break;
      column = other;
    }
    return column;
  }

  const std::vector<std::string>& titles_;
  std::vector<Column> columns_;
  std::size_t most_ = 0;  // the most distinct nodes in any column
  std::ptrdiff_t most_hits_ = 0;
  std::string read_as_;
  std::set<std::pair<std::int64_t, std::int64_t>> edges_;  // as pairs of the page's rows
};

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

// Finds a column by its title or, if no column has that title, by its index.
std::size_t place_of(const std::string& column, const char* use,
                     const std::vector<std::string>& titles, std::size_t columns) {
  const std::size_t number = io::integer_of<std::size_t>(column).value_or(columns);
  if (number < columns && !io::has_titles(titles, {&column, 1})) return number;
  return io::ColumnLookup{"view", titles, columns}.find(use, column);
}

// Parses a formatted number, such as "1,250.50" or "1.250,50 €".
std::optional<double> number_in(std::string_view cell, io::Decimal decimal) {
  auto number = io::number_of(cell, decimal.mark);
  if (!number) number = io::amount_of(cell, decimal);
  return number && std::isfinite(*number) ? number : std::nullopt;
}

io::Decimal decimal_in(io::TableHead& sample, const ShownColumn& column) {
  sample.rewind();
  return io::decimal_of(sample, {&column.place, 1});
}

// Rewrites a column that holds only numbers in plain notation, because the page parses them in
// JavaScript to sort them into colour bins.
void write_plainly(ShownColumn& column, io::Decimal decimal) {
  constexpr std::size_t kKinds = 8;  // up to this many values are not binned; see page/kinds.js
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
  if (std::ranges::none_of(uses, [](const auto& use) { return use.second->has_value(); })) {
    if (!options.table.empty() || options.rows != nullptr) {
      warn_usage(
          "[view] table is ignored without a column to show: link, image, text, colour or size");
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
  const std::size_t key = KeyChooser(sample, titled, nodes, hierarchy).choose();
  std::vector<bool> known(names.size());  // if a node has several records, the first is used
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
