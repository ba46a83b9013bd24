#include "hierarchy/read/table_parts.hpp"

#include <algorithm>
#include <limits>
#include <memory>
#include <span>
#include <utility>
#include <variant>

#include "base/shown.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/column_roles.hpp"
#include "hierarchy/read/header.hpp"
#include "hierarchy/read/layout_rules.hpp"
#include "hierarchy/read/multi_table.hpp"
#include "hierarchy/read/normalize_nodes.hpp"
#include "hierarchy/read/rows.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "system/file.hpp"

namespace spiraltorch::read {
namespace {

using HeaderCells = std::vector<std::string>;

constexpr const char* kReadParts = "read";
constexpr std::size_t kAbsentColumn = std::numeric_limits<std::size_t>::max();

HeaderCells stripped_cells(const io::Table& table) {
  HeaderCells cells;
  for (std::size_t i = 0; i < table.size(); ++i) cells.emplace_back(stripped(table.text(i)));
  return cells;
}

std::unique_ptr<io::Table> open_part(const std::string& path, const ReadOptions& options,
                                     char delimiter = 0, std::size_t width = 1) {
  const auto facts = system::facts_of(path);
  if (path == "-" || (facts && !facts->is_regular)) {
    fail(Errc::io, kReadParts, text("file: got the stream '", path, "', expected a file"));
  }
  if (facts && facts->size == 0) return nullptr;
  io::TableOptions how = table_options(kReadParts, options);
  how.graphs = false;
  // Runs of spaces count as one delimiter, unless the delimiter was given explicitly.
  const bool runs = delimiter == ' ' && !options.delimiter;
  if (delimiter != 0) how.continues = io::Layout{delimiter, runs, width};
  if (delimiter != 0 && !runs) how.delimiter = delimiter;
  return io::open_table(kReadParts, path, how);
}

std::unique_ptr<io::TableHead> sample_part(const std::string& path, const ReadOptions& options) {
  const auto table = open_part(path, options);
  if (table == nullptr) return nullptr;
  return std::make_unique<io::TableHead>(kReadParts, path, Errc::invalid_value, *table);
}

// Whether a sample suffices to detect the layout. A single record may be a header or a root, and a
// file of roots may lack the parent column.
bool shows_layout(const io::TableHead& sample, const ReadOptions& options) {
  const auto is_lacking = [&](const auto& column) {
    const auto* key = std::get_if<std::string>(&column);
    return key != nullptr && !sample.names().empty() &&
           std::ranges::count(sample.names(), *key) == 0;
  };
  return sample.rows() > 1 && sample.columns() > 1 &&
         std::ranges::none_of(options.columns, is_lacking);
}

// Some exports put the header in a file of its own. Returns the sample with that header prepended,
// or null if `first` does not begin with a header, or if the sample has its own.
std::unique_ptr<io::TableHead> prepend_header(const std::string& first, const io::TableHead& sample,
                                              const ReadOptions& options) {
  if (!sample.names().empty()) return nullptr;
  const auto lone = open_part(first, options, sample.delimiter());
  auto out = sample_part(sample.path(), options);
  if (lone == nullptr || out == nullptr || !lone->next() || !out->next()) return nullptr;
  if (lone->size() != out->columns() ||
      std::ranges::is_permutation(stripped_cells(*lone), stripped_cells(*out)))
    return nullptr;
  out->rewind();
  out->begin_with(*lone);
  return detect_layout(*out, options).titles.empty() ? nullptr : std::move(out);
}

// If a sample has no column titles, takes them from the first comment that contains titles.
bool prepend_comment(const std::vector<std::string>& comments, io::TableHead& sample,
                     const ReadOptions& options) {
  const auto has_titles = [&] { return !detect_titles(sample, options.header).titles.empty(); };
  if (comments.empty() || has_titles()) return false;
  for (const std::string& comment : comments) {
    sample.head_with(comment);
    if (has_titles()) return true;
  }
  return false;
}

// Returns a sample of the first file that shows the layout, or else of the longest file, with the
// header of the files before it.
std::unique_ptr<io::TableHead> find_layout_sample(const std::vector<std::string>& files,
                                                  const ReadOptions& options) {
  std::unique_ptr<io::TableHead> sample;
  std::string first;
  std::vector<std::string> comments;
  for (const std::string& path : files) {
    auto next = sample_part(path, options);
    if (next == nullptr) continue;
    if (!next->skipped().heading.empty()) comments.push_back(next->skipped().heading);
    const bool is_enough = shows_layout(*next, options);
    if (!is_enough && next->rows() <= (sample ? sample->rows() : 0)) continue;
    if (sample == nullptr) first = path;
    sample = std::move(next);
    if (is_enough) break;
  }
  require(sample != nullptr, Errc::empty_input, kReadParts,
          "no edges: a hierarchy needs at least one edge between two nodes");
  if (prepend_comment(comments, *sample, options) || first == sample->path()) return sample;
  auto whole = prepend_header(first, *sample, options);
  return std::move(whole ? whole : sample);
}

// Maps a layout's columns to another header; those that it lacks become absent. With
// `any_spelling`, "Parent ID" matches "parent_id". Repeated titles are matched in order.
TableLayout under_header(const TableLayout& first, const HeaderCells& header,
                         bool any_spelling = false) {
  const auto keys = [any_spelling](HeaderCells titles) {
    for (std::string& title : titles) title = any_spelling ? parse_title(title).word : title;
    return titles;
  };
  const HeaderCells from = keys(first.titles), to = keys(header);
  TableLayout out = first;
  out.titles = header;
  const auto remap = [&](std::size_t& column) {
    const std::size_t old = std::exchange(column, kAbsentColumn);
    if (old >= from.size() || from[old].empty()) return;
    auto before = std::ranges::count(std::span(from).first(old), from[old]);
    for (std::size_t i = 0; i < to.size() && column == kAbsentColumn; ++i) {
      if (to[i] == from[old] && before-- == 0) out.titles[column = i] = first.titles[old];
    }
  };
  remap(out.child);
  std::ranges::for_each(out.parents, remap);
  for (auto* column : {&out.weight, &out.relation, &out.label, &out.parent_label}) {
    if (*column) remap(**column);
  }
  return out;
}

bool has_edge_columns(const TableLayout& r) {
  return std::max({r.child, r.parents[0], r.relation.value_or(0)}) != kAbsentColumn;
}

// If the current record repeats the header, updates `own` to that record's column order.
bool adopt_header(const io::Table& table, const PartLayout& layout, TableLayout& own) {
  HeaderCells cells = stripped_cells(table);
  if (layout.has_row_names && !cells.empty() && !cells[0].empty()) cells.emplace(cells.begin());
  const TableLayout found = under_header(layout.table, cells);
  if (has_edge_columns(found)) own = found;
  return has_edge_columns(found);
}

// Like `adopt_header`, for the comment above the record, where NumPy writes its header.
bool adopt_comment(const io::Table& table, const PartLayout& layout, TableLayout& own) {
  const HeaderCells cells = split_comment_titles(table.skipped().heading, layout.delimiter);
  const TableLayout found = under_header(layout.table, cells, true);
  const bool fits = cells.size() == own.titles.size() || cells.size() == table.size();
  if (fits && has_edge_columns(found)) own = found;
  return fits && has_edge_columns(found);
}

// Takes the header from a file that is too short to show the layout. Columns that are given by
// number refer to this first header.
bool adopt_first_header(const std::string& path, const ReadOptions& options, PartLayout& layout) {
  const auto table = open_part(path, options, layout.delimiter, layout.width);
  TableLayout own = layout.table;
  if (table == nullptr || !((table->next() && adopt_header(*table, layout, own)) ||
                            adopt_comment(*table, layout, own))) {
    return false;
  }
  const auto by_number = [&](std::size_t i) {
    return i < options.columns.size() && options.columns[i].index() == 0;
  };
  if (by_number(0)) own.child = layout.table.child;
  if (by_number(1)) own.parents = layout.table.parents;
  if (by_number(2)) own.weight = layout.table.weight;
  layout.table = own;
  return true;
}

// Records whether the first edge resembles a header. Numbered words such as "cat_1" and "L20" do
// not count, since they name nodes far more often than columns.
void note_if_header_like(const io::Table& table, const PartLayout& layout, const TableLayout& own,
                         TablePart& out) {
  if (is_number(stripped(table.text(own.child))) && is_number(stripped(table.text(own.parents[0]))))
    return;
  const HeaderCells cells = stripped_cells(table);
  const TableLayout respelt = under_header(layout.table, cells, true);
  int evidence = std::min(respelt.child, respelt.parents[0]) != kAbsentColumn ? 2 : 0;
  for (const std::string& cell : cells) {
    const ColumnTitle word = parse_title(cell);
    if (word.known && !word.number) evidence += word.role == Role::parent ? 2 : 1;
  }
  if (evidence < 2) return;
  out.header_like = shown_names(cells);
  out.is_respelt = has_edge_columns(respelt);
}

void normalize_part(HierarchyBuilder builder, const TableLayout& layout, const io::Table& source,
                    TablePart& out) {
  if (builder.names().size() == 0) return;
  std::vector<std::string> marks;
  builder = normalize_nodes(std::move(builder), layout, source, &marks);
  if (builder.names().size() == 0) return;
  out.flags.resize(builder.names().names().size());
  const auto flag = [&](std::int32_t node, std::uint8_t bit) {
    if (node >= 0) out.flags[static_cast<std::size_t>(node)] |= bit;
  };
  for (const std::string& mark : marks) flag(builder.names().find(mark), TablePart::kRootMark);
  for (const std::string_view mark : {"-1", "0", "NA"}) {
    if (layout.own_records) flag(builder.names().find(mark), TablePart::kMayMarkRoots);
  }
  for (const Edge& e : builder.edges()) flag(e.child, TablePart::kHasRecord);
  for (const std::int32_t root : builder.roots()) flag(root, TablePart::kHasRecord);
  if (builder.edges().empty()) builder.root(0);  // also for a file with only self-edges
  out.tree = builder.finish();
}

}  // namespace

PartLayout find_part_layout(const std::vector<std::string>& files, const ReadOptions& options) {
  const auto sample = find_layout_sample(files, options);
  PartLayout out{detect_layout(*sample, options)};
  TableLayout& layout = out.table;
  if (layout.kind != TableLayout::Kind::pairs || layout.by_label || layout.alias) {
    sample->refuse_file(layout.text(),
                        "a child and its parent a record, which the option columns names");
  }

  layout.maybe_header = layout.among_records = false;  // one file cannot decide these
  out.width = layout.titles.empty() ? sample->columns() : layout.titles.size();
  out.delimiter = sample->delimiter();
  out.has_keys = !sample->names().empty();
  out.has_row_names = layout.skip > 0 && sample->width(layout.skip - 1) < layout.titles.size();
  for (std::size_t row = 0; row < layout.skip; ++row) out.heading.emplace_back(sample->line(row));
  if (out.has_keys || layout.titles.empty()) return out;
  for (const std::string& path : files) {
    if (path == sample->path() || adopt_first_header(path, options, out)) break;
  }
  return out;
}

TablePart read_part(const std::string& path, const PartLayout& layout, const ReadOptions& options) {
  TablePart out;
  const auto table = open_part(path, options, layout.delimiter, layout.width);
  TableLayout own = layout.table;
  if (own.titles.empty()) own.titles.resize(layout.width);  // so that rows check this width

  std::optional<PairRows> rows;
  bool may_be_header = !layout.has_keys && options.header != false;
  for (std::size_t keys = 0; table != nullptr && table->next();) {
    check_interrupt();
    if (layout.has_keys == table->names().empty())
      table->refuse(table->format(), "the format of the first file");

    // Find this file's columns by its keys, header or comment, and skip repeated headings. Keys are
    // discovered record by record, and a root may lack the parent's key.
    if (layout.has_keys) {
      if (std::exchange(keys, table->names().size()) != table->names().size())
        own = under_header(layout.table, table->names());
    } else if (!rows && adopt_header(*table, layout, own)) {
      may_be_header = false;
      continue;
    } else {
      if (!rows && may_be_header) adopt_comment(*table, layout, own);
      if (!table->record().empty() && std::ranges::count(layout.heading, table->record()) > 0)
        continue;
    }

    // Read the record. The first edge may be a header with different words.
    if (!rows) rows.emplace(*table, own, kReadParts);
    rows->take(*table);
    if (may_be_header && !rows->builder().edges().empty()) {
      may_be_header = false;
      note_if_header_like(*table, layout, own, out);
    }
  }

  if (layout.table.titles.empty()) own.titles.clear();
  if (rows) normalize_part(std::move(rows->builder()), own, *table, out);
  return out;
}

}  // namespace spiraltorch::read
