
#include "base/index.hpp"
#include "base/shown.hpp"
#include "hierarchy/read/column_roles.hpp"
#include "hierarchy/read/export_parts.hpp"
#include "hierarchy/read/graph_rows.hpp"
#include "hierarchy/read/json_records.hpp"
#include "hierarchy/read/layout_rules.hpp"
#include "hierarchy/read/multi_table.hpp"
#include "hierarchy/read/normalize_nodes.hpp"
#include "hierarchy/read/rows.hpp"
#include "hierarchy/read/table_layout.hpp"
#include "hierarchy/read/tree_names.hpp"
#include "hierarchy/readers.hpp"
#include "io/bytes.hpp"
#include "io/graph/json_tree_dialect.hpp"
#include "io/unpack.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

// Reads one table into a hierarchy. The first records are buffered to detect the layout; then all
// records are read in one pass, the nodes are normalized, and the report is filled in.
namespace spiraltorch {
namespace {

using read::TableLayout;

// The last column that may hold amounts: it has digits, and is unused or holds the weights.
std::optional<std::size_t> find_amount_column(const io::TableHead& sample,
                                              const TableLayout& layout) {
  for (std::size_t c = sample.columns(); c-- > 0;) {
    if (layout.uses(c) && c != layout.weight) continue;
    for (std::size_t r = layout.skip; r < sample.rows(); ++r) {
      if (!sample.nested(r, c) && read::has_digit(sample.value(r, c))) return c;
    }
  }
  return {};
}

// Lets typed formats skip the conversion of unused columns. Text formats must split every record
// anyway.
void select_columns(const io::TableHead& sample, io::Table& table, const TableLayout& layout) {
  if (table.delimiter() != 0 || layout.kind != TableLayout::Kind::pairs) return;
  std::vector<std::size_t> columns = layout.other_children;
  for (const auto& more : {find_amount_column(sample, layout), layout.record_language}) {
    if (more) columns.push_back(*more);
  }
  for (std::size_t c = 0; c < sample.columns(); ++c) {
    if (layout.uses(c)) columns.push_back(c);
  }
  table.only(columns);
}

// Reports what the format skipped, and the `skip` records up to the header.
void report_skipped_lines(HierarchyBuilder& builder, const io::Skipped& skipped, std::size_t skip) {
  builder.add_skipped("comments", skipped.comments);
  builder.add_skipped("blank", skipped.blank);
  builder.add_skipped("above the header", static_cast<std::int64_t>(skip) - 1);
  for (const auto& [reason, count] : skipped.others) builder.add_skipped(reason, count);
}

void report_left_out(HierarchyBuilder& builder, const read::LeftOut& left_out) {
  builder.add_skipped("headers", left_out.titles);
  builder.add_skipped("repeated headers", left_out.headers);
  builder.add_skipped("levels marked as missing", left_out.levels);
  builder.add_skipped("other relations", left_out.relations);
  if (left_out.weights == 0) return;
  builder.add_warning(
      left_out.weights,
      " cells of the column of weights hold no positive number; their edges have weight 1");
}

// Counts the records that added nothing new and are not counted as skipped.
std::int64_t count_unused(std::int64_t records, const read::LeftOut& left_out,
                          const HierarchyBuilder& builder) {
  const RecordTrace& trace = builder.trace();
  const std::int64_t skipped =
      left_out.titles + left_out.headers + left_out.relations + trace.removed;
  const std::int64_t used = trace.count_used(builder.names().size(), builder.edges());
  return std::max<std::int64_t>(records - skipped - used, 0);
}

[[noreturn]] void fail_empty(const TableOrigin& origin, const std::string& advice = {}) {
  fail(Errc::empty_input, origin.op,
       text(origin.path, origin.path.empty() ? "" : ": ",
            "no edges: a hierarchy needs at least one edge between two nodes", advice));
}

constexpr const char* kUndoReverse = "Leave out reverse (--reverse) to turn it back";

void reverse_edges(HierarchyBuilder& builder) {
  std::vector<Edge> edges = builder.edges();
  for (Edge& e : edges) std::swap(e.child, e.parent);
  builder.replace_edges(std::move(edges));
}

// Adds the general warnings, with the advice about direction that suits this layout.
void add_layout_warnings(const TableOrigin& origin, const read::Evidence& e, TableLayout layout,
                         HierarchyBuilder& builder) {
  if (origin.warnings == WarningKinds::of_table) return;
  if (std::exchange(layout.is_turned, true)) {
    read::add_warnings(builder, kUndoReverse);
  } else if (read::has_parents_first(layout)) {
    read::add_warnings(builder, "To turn it round, pass " + python_arguments(spell_out(e, layout)));
  } else {
    read::add_warnings(builder);
  }
}

template <class Rows>
HierarchyBuilder read_with(io::TableHead& sample, io::Table& table, const TableLayout& layout) {
  // Read the records, and normalize the names.
  Rows rows(table, layout, sample.op());
  rows.amount_column = find_amount_column(sample, layout);
  // The parts of an export are read again instead of replayed, so that an error names its own file.
  auto* parts = dynamic_cast<read::ConcatenatedTable*>(&table);
  if (parts != nullptr) parts->rewind(layout.skip);
  sample.rewind(layout.skip);
  const auto next_record = [&]() -> const io::Table* {
    if (parts == nullptr) return sample.next_in(table);
    return parts->next() ? parts : nullptr;
  };
  std::int64_t records = 0;
  while (const io::Table* record = next_record()) {
    check_interrupt();
    if (parts != nullptr) rows.file_index = parts->part_index();
    rows.take(*record);
    ++records;
  }
  HierarchyBuilder builder =
      layout.is_verbatim ? rows.finish() : read::normalize_nodes(rows.finish(), layout, sample);
  if (layout.is_verbatim) builder.names().clear_id_record();  // ids may be derived names
  builder.report().records_without_node = count_unused(records, rows.left_out(), builder);

  // A table without edges is an error.
  if (builder.edges().empty() && !layout.given_relations.empty()) {
    sample.refuse_file(text("relation '", shown(layout.given_relations[0]), "'"),
                       "one of those in the table");
  }
  if (builder.edges().empty()) {
    fail_empty({sample.op(), sample.path()},
               text(". The table was read as: ", layout.text(), read::kOtherLayout));
  }

  // Keep the direct edges from child to parent, and the texts of the table.
  if (layout.has_children) reverse_edges(builder);
  if (layout.is_closure) read::keep_direct_edges(builder);
  if (layout.is_turned) reverse_edges(builder);
  read::complete_schemes(layout, builder);
  read::show_table_texts(sample, layout, builder.names());

  if (layout.fill_down && layout.label) read::warn_of_childless_roots(builder);

  // Complete the report.
  builder.report().read_as = layout.text();
  report_skipped_lines(builder, table.skipped(), layout.skip);
  report_left_out(builder, rows.left_out());
  read::record_ids(builder);
  if (!layout.reverse_warning.empty()) builder.add_warning(layout.reverse_warning);
  return builder;
}

// Reads a format whose edges are explicit.
HierarchyBuilder read_graph(const TableOrigin& origin, io::GraphTable& table,
                            const ReadOptions& options) {
  HierarchyBuilder builder = read::read_graph_rows(origin.op, table, options);
  if (builder.edges().empty()) fail_empty(origin);
  report_skipped_lines(builder, table.skipped(), 0);
  builder.report().records_without_node += table.skipped().repeated_paths;

  if (!options.format && table.may_be_paths()) {
    builder.add_warning(
        "lines share their last names, so these were taken for the parents. Pass format='arrows' "
        "to confirm that, or format='paths' if the lines lead down from roots");
  }
  if (const std::string warning = table.warning(); !warning.empty()) builder.add_warning(warning);
  read::record_ids(builder);
  if (options.reverse && table.ends() == io::GraphTable::Ends::known) {
    reverse_edges(builder);
    builder.report().read_as += ", turned round";
    read::add_warnings(builder, kUndoReverse);
  } else {
    read::add_warnings(builder);
  }
  return builder;
}

// Refuses a reading of a graph format that has an equally plausible one, unless an option decides.
void check_graph(const io::GraphTable& table, const ReadOptions& options,
                 const HierarchyBuilder& builder) {
  if (const auto [kept, lost] = table.child_keys(); !lost.empty() && options.children.empty()) {
    std::vector<PlausibleReading> readings{{"read them as nodes", {.children = kept}}};
    readings[0].options.children.insert(readings[0].options.children.end(), lost.begin(),
                                        lost.end());
    readings.push_back({"leave them out", {.children = kept}});
    if (kept.empty()) readings.clear();
    refuse_readings(
        table,
        text("the leaves hold named records, which may be their children: ", shown_names(lost)),
        readings);
  }
  const bool is_chosen = options.format.value_or("yaml") != "yaml";
  if (const std::string cause =
          table.is_mapping() && !is_chosen ? read::find_key_among_items(builder) : "";
      !cause.empty()) {
    refuse_readings(table, cause,
                    {{"read two", {.format = "jsontree"}}, {"read one", {.format = "jsongraph"}}});
  }
  if (options.format || options.layout || table.node_names() != io::GraphTable::Names::paths)
    return;
  const bool has_paths = table.title().starts_with("paths");
  if (const std::string cause = has_paths ? read::find_rising_paths(builder) : ""; !cause.empty()) {
    refuse_readings(table, cause,
                    {{"read it as their parent", {.format = "arrows"}},
                     {"read paths from the root down", {.format = "paths"}}});
  }
  if (const std::string cause = read::find_stray_root(builder); !cause.empty()) {
    std::vector<PlausibleReading> readings{
        {"read it as a node", {.format = has_paths ? "paths" : "outline"}}};
    if (has_paths) readings.push_back({"skip it", {.header = true, .layout = "paths"}});
    refuse_readings(table, has_paths ? cause : cause + ". If it is, remove its line", readings);
  }
}

// Whether a parent without a record could be taken for a root mark.
bool has_marks(const HierarchyBuilder& builder, const TableLayout& layout) {
  if (layout.kind != TableLayout::Kind::pairs || layout.own_records) return false;
  std::vector<bool> has_record(at(builder.names().size()));
  for (const Edge& e : builder.edges())
    has_record[at(layout.is_turned ? e.parent : e.child)] = true;
  for (const std::int32_t root : builder.roots()) has_record[at(root)] = true;
  for (std::int32_t node = 0; node < builder.names().size(); ++node) {
    const std::string& name = builder.names()[node];
    if (!has_record[at(node)] && (name == "NA" || read::is_no_parent_word(name))) return true;
  }
  return false;
}

// Adds the options that reproduce the reading, once the whole file has settled the header.
void report_options(const read::Evidence& e, TableLayout layout, HierarchyBuilder& builder) {
  HierarchyReport& report = builder.report();
  const auto has_skipped = [&report](std::string_view what) {
    return std::ranges::any_of(report.skipped, [=](auto& s) { return s.first.starts_with(what); });
  };
  if (has_skipped("header (")) read::use_first_record_as_header(e, layout);
  ReadOptions titled = e.options;
  titled.header = true;
  // Missing cells may occur after the sampled records.
  layout.is_lenient |= builder.trace().has_gaps;
  const bool marks = has_marks(builder, layout);
  if (layout.skip > e.skip) {
    report.options = read::repeating_options({e.sample, titled}, layout, marks);
  } else {
    report.options = read::repeating_options(e, layout, marks);
  }
  report.unused_columns = layout.unused(e.sample.columns());
}

// Chooses the layout. The files of an export may differ in how they spell it.
TableLayout choose_layout(const read::Evidence& e, const read::ConcatenatedTable* parts) {
  read::Match out = parts != nullptr && !e.options.reverse ? read::find_row_order(*parts, e.options)
                                                           : std::nullopt;
  if (!out) out = e.options.reverse ? read::detect_reversed_layout(e) : read::detect_layout(e);
  if (parts != nullptr) read::compare_with_parts(*parts, e.options, *out);
  return *out;
}

Hierarchy read_detected(const TableOrigin& origin, io::TableHead& sample, io::Table& table,
                        const ReadOptions& options) {
  if (read::has_no_records(sample, options)) {
    constexpr const char* kAdvice =
        ". The only line was taken for a header. If it is an edge, pass header=False (--no-header)";
    fail_empty(origin, sample.rows() == 1 && !options.header ? kAdvice : "");
  }
  const read::Evidence evidence(sample, options);
  const auto* parts = dynamic_cast<const read::ConcatenatedTable*>(&table);
  const TableLayout layout = choose_layout(evidence, parts);
  TableLayout read_by = layout;  // the ids of whole paths name their nodes
  const bool has_paths = layout.kind == TableLayout::Kind::paths && layout.levels.empty();
  if (has_paths && !layout.id) std::swap(read_by.id, read_by.alias);
  HierarchyBuilder builder = read::read_rows(sample, table, read_by);
  add_layout_warnings(origin, evidence, read_by, builder);
  report_options(evidence, layout, builder);

  // Check the result. Given options leave only the faults of the data.
  if (parts != nullptr) read::check_moves(*parts, read_by, options, builder);
  const bool is_given = options.layout || names_columns(options);
  if (!is_given) read::check_reading(evidence, layout, builder);
  read::check_parents(evidence, layout, builder, origin.listed_roots);
  Hierarchy out = builder.finish();
  const std::string fault = is_given ? "" : read::find_shape_fault(evidence, layout, out);
  if (fault.empty()) return out;
  if (!out.report().depth) read::refuse_cycle(evidence, layout, out);
  read::refuse_table(evidence, ": " + fault);
}

}  // namespace

HierarchyBuilder read::read_rows(io::TableHead& sample, io::Table& rest,
                                 const TableLayout& layout) {
  select_columns(sample, rest, layout);
  switch (layout.kind) {
    case TableLayout::Kind::levels:
    case TableLayout::Kind::paths:
      return read_with<LevelRows>(sample, rest, layout);
    case TableLayout::Kind::codes:
      return read_with<CodeRows>(sample, rest, layout);
    case TableLayout::Kind::depth:
      return read_with<DepthRows>(sample, rest, layout);
    default:
      return read_with<PairRows>(sample, rest, layout);
  }
}

Hierarchy read_table(const TableOrigin& origin, io::Table& table, const ReadOptions& options) {
  if (options.level_labels.size() > options.columns.size()) {
    table.fail_file("each of the levels' labels needs its column of codes: name these by columns");
  }
  if (auto* graph = dynamic_cast<io::GraphTable*>(&table)) {
    if (options.definition || options.no_label) {
      table.fail_file(text(options.definition ? "definition" : "an empty label",
                           " has no meaning for ", graph->title()));
    }
    HierarchyBuilder builder = read_graph(origin, *graph, options);
    check_graph(*graph, options, builder);
    builder.report().options = options;
    return builder.finish();
  }
  io::TableHead sample(origin.op, origin.path, origin.code, table);
  if (const auto records = read::open_json_records(origin, sample); records && !table.next()) {
    io::TableHead inner(origin.op, origin.path, origin.code, *records);
    return read_detected(origin, inner, *records, options);
  }
  try {
    return read_detected(origin, sample, table, options);
  } catch (const Error&) {
    // One object that is no table may be a tree of names, such as "Kids", that resemble titles.
    const bool is_open = !names_columns(options) && !options.layout && options.format != "json" &&
                         origin.warnings == WarningKinds::all;
    const auto is_known = [](const std::string& name) { return read::parse_title(name).known; };
    const bool has_titles = std::ranges::any_of(sample.names(), read::is_parent_title) &&
                            std::ranges::count_if(sample.names(), is_known) > 1;
    if (!is_open || has_titles || sample.format() != "JSON" || sample.rows() != 1 ||
        !sample.is_complete() || !io::json_names_dialect(sample.line(0))) {
      throw;
    }
  }
  ReadOptions names = options;
  names.format = "jsontree";
  names.encoding.reset();
  const auto tree = io::open_table(origin.op, std::string(io::without_packing(origin.path)),
                                   std::make_unique<io::TextBytes>(sample.line(0)),
                                   read::table_options(origin.op, names));
  return read_table(origin, *tree, names);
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
  HierarchyBuilder builder = read::read_rows(sample, table, layout);
  if (origin.warnings == WarningKinds::all) read::add_warnings(builder);
  return builder.finish();
}

}  // namespace spiraltorch
