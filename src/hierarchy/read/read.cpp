
#include "base/shown.hpp"
#include "hierarchy/read/graph_rows.hpp"
#include "hierarchy/read/json_records.hpp"
#include "hierarchy/read/layout_detector.hpp"
#include "hierarchy/read/normalize_nodes.hpp"
#include "hierarchy/read/path_column.hpp"
#include "hierarchy/read/rows.hpp"
#include "hierarchy/read/table_layout.hpp"
#include "hierarchy/read/tree_names.hpp"
#include "hierarchy/readers.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

// Reads one table into a hierarchy. The first records are buffered to detect the layout; then all
// records are read in one pass, the nodes are normalized, and the report is filled in.
namespace spiraltorch {
namespace {

using read::TableLayout;

// Lets typed formats skip the conversion of unused columns. Text formats must split every record
// anyway.
void select_columns(io::Table& table, const TableLayout& layout) {
  if (table.delimiter() != 0 || layout.kind != TableLayout::Kind::pairs) return;
  std::vector<std::size_t> columns = layout.parents;
  columns.push_back(layout.child);
  for (const auto& more : {layout.weight, layout.relation, layout.label, layout.parent_label,
                           layout.alias, layout.definition()}) {
    if (more) columns.push_back(*more);
  }
  table.only(columns);
}

void report_on(HierarchyReport& report, std::size_t skip, const io::Skipped& skipped,
               const read::LeftOut& left_out) {
  const auto note = [&](const char* what, std::int64_t count) {
    if (count > 0) report.skipped.emplace_back(what, count);
  };
  note("comments", skipped.comments);
  note("blank", skipped.blank + left_out.empty);
  note("above the header", static_cast<std::int64_t>(skip) - 1);
  note("repeated headers", left_out.headers);
  note("other relations", left_out.relations);
  for (const auto& [what, count] : skipped.others) note(what.c_str(), count);
  if (left_out.weights == 0) return;
  report.warnings.push_back(text(left_out.weights,
                                 " cells of the column of weights hold no positive number; their "
                                 "edges have weight 1"));
}

[[noreturn]] void fail_empty(const TableOrigin& origin) {
  fail(Errc::empty_input, origin.op,
       text(origin.path, origin.path.empty() ? "" : ": ",
            "no edges: a hierarchy needs at least one edge between two nodes"));
}

// Rejects parents such as "Ann Lee" for the ids 1, 2, 3, which would give a wrong tree of one
// level.
void refuse_unknown_parents(const io::TableHead& sample, const TableLayout& layout,
                            const HierarchyBuilder& builder) {
  const std::string parent = read::parent_without_record(builder);
  if (parent.empty()) return;
  sample.refuse_file(text("parents that no record names in '", shown(layout.titles[layout.child]),
                          "', '", shown(parent), "' among them"),
                     text("parents written as the records are, or columns=(", layout.child, ", ",
                          layout.parents[0], ") to read them as they are"));
}

// Only the order of two columns said which has the children, and the other direction gives nearly a
// tree of several levels. Items with many parents each, such as tags, only cause a warning.
void refuse_inverted(const io::TableHead& sample, const TableLayout& layout,
                     const HierarchyBuilder& builder) {
  const read::Shape shape = read::shape_of(builder);
  const bool is_nearly_tree = 4 * std::ssize(builder.edges()) <= 5 * (shape.nodes - shape.leaves);
  if (!shape.is_inverted() || shape.is_flat() || !is_nearly_tree) return;
  sample.fail_file(text("with the children first, ", shape.roots, " of ", shape.nodes,
                        " nodes are roots, so the hierarchy seems upside down. Pass reverse=True "
                        "(--reverse) if the parents come first, else columns=(",
                        layout.child, ", ", layout.parents[0], ")"));
}

template <class Rows>
Hierarchy read_rows(const TableOrigin& origin, io::TableHead& sample, io::Table& table,
                    const TableLayout& layout) {
  Rows rows(table, layout, origin.op);
  sample.rewind(layout.skip);
  while (const io::Table* record = sample.next_in(table)) {
    check_interrupt();
    rows.take(*record);
  }
  HierarchyBuilder builder = read::normalize_nodes(rows.finish(), layout);
  if (builder.edges().empty() && !layout.given_relations.empty()) {
    sample.refuse_file(text("relation '", shown(layout.given_relations[0]), "'"),
                       "one of those in the table");
  }
  if (builder.edges().empty()) fail_empty(origin);
  if (layout.among_records) refuse_unknown_parents(sample, layout, builder);
  if (layout.by_position) {
    refuse_inverted(sample, layout, builder);
    read::warn_of_unrelated_columns(builder);
  }
  if (layout.kind == TableLayout::Kind::depth && layout.titles.empty() && !layout.depth) {
    read::warn_of_stray_root(builder);
  }
  if (layout.fill_down && layout.label) read::warn_of_childless_roots(builder);
  builder.report().read_as = layout.text();
  report_on(builder.report(), layout.skip, table.skipped(), rows.left_out());
  read::record_ids(builder);
  read::add_warnings(builder);
  return builder.finish();
}

Hierarchy read_as(const TableOrigin& origin, io::TableHead& sample, io::Table& table,
                  const TableLayout& layout) {
  select_columns(table, layout);
  switch (layout.kind) {
    case TableLayout::Kind::levels:
      return read_rows<read::LevelRows>(origin, sample, table, layout);
    case TableLayout::Kind::codes:
      return read_rows<read::CodeRows>(origin, sample, table, layout);
    case TableLayout::Kind::depth:
      return read_rows<read::DepthRows>(origin, sample, table, layout);
    default:
      return read_rows<read::PairRows>(origin, sample, table, layout);
  }
}

// Reads a format whose edges are explicit.
Hierarchy read_graph(const TableOrigin& origin, io::GraphTable& table, const ReadOptions& options) {
  read::GraphRows rows(origin.op);
  while (table.next()) {
    check_interrupt();
    rows.take(table);
  }
  HierarchyBuilder builder = rows.finish(table, options);
  if (builder.edges().empty()) fail_empty(origin);
  builder.report().read_as = rows.read_as();
  report_on(builder.report(), 0, table.skipped(), {});
  if (table.node_names() == io::GraphTable::Names::paths) read::warn_of_stray_root(builder);
  read::record_ids(builder);
  read::add_warnings(builder);
  return builder.finish();
}

Hierarchy read_detected(const TableOrigin& origin, io::TableHead& sample, io::Table& table,
                        const ReadOptions& options) {
  if (sample.rows() == 0) fail_empty(origin);
  if (const auto paths = read::open_path_column(origin, sample, table, options)) {
    return read_graph(origin, *paths, options);
  }
  return read_as(origin, sample, table, read::detect_layout(sample, options));
}

}  // namespace

Hierarchy read_table(const TableOrigin& origin, io::Table& table, const ReadOptions& options) {
  if (auto* graph = dynamic_cast<io::GraphTable*>(&table)) {
    return read_graph(origin, *graph, options);
  }
  io::TableHead sample(origin.op, origin.path, origin.code, table);
  if (const auto records = read::open_json_records(origin, sample); records && !table.next()) {
    io::TableHead inner(origin.op, origin.path, origin.code, *records);
    return read_detected(origin, inner, *records, options);
  }
  return read_detected(origin, sample, table, options);
}

Hierarchy read_table(const TableOrigin& origin, io::Table& table, const GivenColumns& columns) {
  io::TableHead sample(origin.op, origin.path, origin.code, table);
  if (!sample.next()) fail_empty(origin);  // errors about unknown columns refer to the first record
  TableLayout layout = read::detect_titles(sample, columns.header);
  layout.given = true;
  layout.every_key = columns.every_key;
  const auto find = [&](const char* what, const ArrowEdgeColumn& column) {
    const auto* key = std::get_if<std::string>(&column);
    if (columns.every_key && key != nullptr && !io::has_titles(sample.names(), {key, 1})) {
      sample.refuse(text("a record without the key '", shown(*key), "'"), "it in every record");
    }
    return io::ColumnLookup{origin.op, sample.names(), sample.columns()}.find(what, column);
  };
  layout.child = find("child", columns.child);
  layout.parents = {find("parent", columns.parent)};
  if (columns.weight) layout.weight = find("weight", *columns.weight);
  return read_as(origin, sample, table, layout);
}

}  // namespace spiraltorch
