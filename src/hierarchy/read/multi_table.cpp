#include "hierarchy/read/multi_table.hpp"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <iterator>
#include <tuple>
#include <utility>
#include <variant>

#include "base/index.hpp"
#include "base/shown.hpp"
#include "hierarchy/hierarchy_builder.hpp"
#include "hierarchy/node_lookup.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/export_parts.hpp"
#include "hierarchy/read/export_plan.hpp"
#include "hierarchy/read/header.hpp"
#include "hierarchy/read/json_records.hpp"
#include "hierarchy/read/layout_rules.hpp"
#include "hierarchy/read/mixed_parents.hpp"
#include "hierarchy/read/node_labels.hpp"
#include "hierarchy/read/normalize_nodes.hpp"
#include "hierarchy/readers.hpp"
#include "hierarchy/statements.hpp"
#include "io/formats.hpp"
#include "io/graph/graph_table.hpp"
#include "io/table_head.hpp"
#include "io/unpack.hpp"
#include "io/word_list.hpp"
#include "spiraltorch/base/file_not_found.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "system/file.hpp"

namespace spiraltorch::read {
namespace {

constexpr std::int32_t kNoParent = -1, kSeveralParents = -2;

void record_parent(std::int32_t& known, std::int32_t parent) {
  if (known != parent) known = known == kNoParent ? parent : kSeveralParents;
}

// Adds a tree's nodes and edges to the builder, and returns the nodes' ids in it.
std::vector<std::int32_t> add_tree(const HierarchyParts& parts, HierarchyBuilder& to) {
  std::vector<std::int32_t> ids;
  ids.reserve(parts.nodes.size());
  for (const std::string& name : parts.nodes) ids.push_back(to.node(name));
  std::vector<bool> below(ids.size(), false);
  for (const Edge& e : parts.edges) {
    to.edge(ids[at(e.child)], ids[at(e.parent)], e.weight);
    below[at(e.child)] = true;
  }
  for (std::size_t i = 0; i < ids.size(); ++i) {
    if (!below[i]) to.root(ids[i]);
  }
  return ids;
}

/// Joins the hierarchies of several files by their node names. It refuses files that use the same
/// numbers for different things, and warns of files that share no node with the others.
class JoinedTrees {
 public:
  explicit JoinedTrees(const char* op) : op_(op), builder_(op) {}

  /// Adds a file's hierarchy; `file` is for messages. Throws FormatError if numbered nodes have
  /// other parents or labels than in earlier files, which suggests that each file has its own
  /// numbering.
  void add(const Hierarchy& tree, const std::string& file) {
    const HierarchyParts parts = tree.parts();
    if (!files_.empty()) check_numbering(parts, file);
    const std::vector<std::int32_t> ids = add_tree(parts, builder_);
    for (std::size_t i = 0; i < parts.labels.size(); ++i) {
      if (parts.labels[i] != parts.nodes[i]) builder_.names().set_label(ids[i], parts.labels[i]);
    }
    builder_.add_further_texts(parts, ids);
    parents_.resize(at(builder_.names().size()), kNoParent);
    for (const Edge& e : parts.edges)
      record_parent(parents_[at(ids[at(e.child)])], ids[at(e.parent)]);
    record_shared_nodes(ids, file);
    add_report(parts);
  }

  /// The nodes and edges added so far, with the trees' reports.
  [[nodiscard]] HierarchyBuilder& builder() noexcept { return builder_; }

  [[nodiscard]] Hierarchy finish() {
    add_warnings(builder_);
    const auto apart = std::count(linked_.begin(), linked_.end(), false);
    if (apart > 0 && files_.size() > 1) {
      const auto first = std::find(linked_.begin(), linked_.end(), false) - linked_.begin();
      builder_.add_warning(apart, " of ", files_.size(), " files with parents, ", files_[at(first)],
                           apart > 1 ? " first," : "", " share no node with the others");
    }
    return builder_.finish();
  }

 private:
  void check_numbering(const HierarchyParts& parts, const std::string& file) const {
    const NodeNames& known = builder_.names();
    std::vector<std::int32_t> parents(parts.nodes.size(), kNoParent);
    for (const Edge& e : parts.edges) {
      record_parent(parents[at(e.child)], e.parent);
    }

    // A number that another file has too must have the same parent and label there.
    for (std::size_t i = 0; i < parts.nodes.size(); ++i) {
      const std::string& name = parts.nodes[i];
      const std::int32_t node = is_whole(name) ? known.find(name) : -1;
      if (node < 0) continue;
      const auto refuse = [&](std::string_view what, std::string_view here,
                              std::string_view there) {
        throw FormatError(op_,
                          text(file, ": got '", shown(name), "' with the ", what, " '", shown(here),
                               "', which has '", shown(there),
                               "' in another file, expected files that number the same things, or "
                               "one of them alone",
                               kJoinAdvice),
                          Errc::invalid_value);
      };
      const std::int32_t before = parents_[at(node)];
      if (parents[i] >= 0 && before >= 0) {
        const std::string& here = parts.nodes[at(parents[i])];
        const std::string& there = known.names()[at(before)];
        if (here != there) refuse("parent", here, there);
      }
      const std::string& label = known.label(node);
      if (!parts.labels.empty() && parts.labels[i] != name && label != name &&
          label != parts.labels[i]) {
        refuse("label", parts.labels[i], label);
      }
    }
  }

  void record_shared_nodes(const std::vector<std::int32_t>& nodes, const std::string& file) {
    const std::size_t number = files_.size();
    files_.push_back(file);
    linked_.push_back(false);
    files_of_.resize(at(builder_.names().size()), number);
    for (const std::int32_t node : nodes) {
      const std::size_t first = files_of_[at(node)];
      if (first != number) linked_[first] = linked_[number] = true;
    }
  }

  void add_report(const HierarchyParts& parts) {
    HierarchyReport& report = builder_.report();
    std::ranges::copy(parts.report.warnings, std::back_inserter(report.warnings));
    for (const std::string& column : parts.report.unused_columns) {
      if (std::ranges::count(report.unused_columns, column) == 0) {
        report.unused_columns.push_back(column);
      }
    }
    report.duplicate_edges += parts.report.duplicate_edges;
    report.self_edges += parts.report.self_edges;
    report.records_without_node += parts.report.records_without_node;
    for (const auto& [reason, count] : parts.report.skipped) builder_.add_skipped(reason, count);
  }

  const char* op_;
  HierarchyBuilder builder_;
  std::vector<std::int32_t> parents_;  // each node's single parent, or kNoParent or kSeveralParents
  std::vector<std::size_t> files_of_;  // for each node, the first file that names it
  std::vector<std::string> files_;
  std::vector<bool> linked_;  // for each file, whether it shares a node with another
};

constexpr const char* kReadOp = "read";
constexpr std::size_t kMostTables = 256;

[[noreturn]] void refuse_tables(const std::string& path, const std::string& got,
                                const std::string& expected) {
  throw FormatError(kReadOp,
                    text(path, path.empty() ? "" : ": ", "got ", got, ", expected ", expected),
                    Errc::invalid_value);
}

const TableFile* find_file(const std::vector<TableFile>& files, std::string_view name) {
  const auto found = std::ranges::find_if(files, [&](const TableFile& file) {
    const std::string_view path = io::without_packing(file.name);
    return path == name || path.ends_with(text('/', name));
  });
  return found == files.end() ? nullptr : &*found;
}

std::string describe_files(const std::vector<TableFile>& files) {
  std::vector<std::string> names;
  names.reserve(files.size());
  for (const TableFile& file : files) names.push_back(file.name);
  return shown_names(names);
}

// Adds a table's labels to the existing nodes.
void add_labels(const TableFile& file, const LabelColumns& columns, io::Table& table,
                HierarchyBuilder& to) {
  to.add_skipped("names of no node", read_labels(table, columns, to.names()));
  to.report().read_as += text(", ", columns.text, " of ", shown(file.name));
}

// Adds the labels of all label tables. The first name that a node gets is its label. Beside tables
// that also resemble labels, one that repeats its ids, renames nodes or would be skipped
// may be another level, and is refused.
template <class ToSample>
void add_all_labels(const std::vector<const TableFile*>& files, const ToSample& sample,
                    const io::TableOptions& options, bool needs_unique_ids, HierarchyBuilder& to) {
  std::vector<std::pair<const TableFile*, LabelColumns>> found;
  const auto refuse = [](const TableFile* file, const char* got) {
    refuse_tables(file->path, got,
                  text("the given columns, or the names of nodes without a label", kJoinAdvice));
  };
  const auto find = [&](const TableFile* file) {
    std::optional<LabelColumns> columns = find_label_columns(sample(*file), to);
    if (needs_unique_ids && !columns) refuse(file, "a table that would not be read");
    return columns;
  };
  for (const TableFile* file : files) {
    const std::optional<LabelColumns> columns = find(file);
    if (!columns) continue;
    if (needs_unique_ids && columns->repeats_ids && columns->naming != LabelKind::further) {
      refuse_tables(file->path, text("several rows for one node, read as ", columns->text),
                    text("one row for each, or the titles of the given columns", kJoinAdvice));
    }
    if (needs_unique_ids && columns->renames_nodes) {
      refuse(file, "other labels for nodes that another table labels");
    }
    found.emplace_back(file, *columns);
  }
  std::ranges::stable_sort(found, {}, [](const auto& one) { return one.second.naming; });
  std::int64_t others = std::ssize(files) - std::ssize(found);
  for (const auto& [file, columns] : found) {
    if (columns.naming == LabelKind::text && !find(file)) {  // an earlier table has the labels
      ++others;
    } else {
      add_labels(*file, columns, *unwrapped(*file).open(options), to);
    }
  }
  to.add_skipped("tables without names", others);
}

// Rejects a file in a graph format, which is a whole hierarchy and cannot be one table of several.
void refuse_graph_file(const TableFile& file, io::TableOptions options) {
  options.graphs = true;
  const auto table = file.open(options);
  if (const auto* graph = dynamic_cast<const io::GraphTable*>(table.get())) {
    refuse_tables(
        file.path, text(graph->title(), " among several files"),
        "tables that belong together, or this file alone (in an archive or a folder: part=)");
  }
}

// Whether a file has nothing to read, like an empty part of an export.
bool is_empty_part(const io::TableHead& head, const ReadOptions& options) {
  if (const auto records = open_json_records({kReadOp, head.path()}, head)) return !records->next();
  return has_no_records(head, options) || (head.columns() == 0 && head.is_complete());
}

bool has_parts(const std::string& path) {
  constexpr std::size_t kHead = std::size_t{1} << 16;
  if (!io::is_regular(path)) return true;
  io::Lookahead bytes(io::unpacked(kReadOp, path, io::open_file(kReadOp, path)));
  return io::has_parts(bytes.ahead(kHead));
}

io::TableOptions options_for_tables(const ReadOptions& options) {
  io::TableOptions out = table_options(kReadOp, options);
  out.graphs = false;
  return out;
}

io::TableHead sample_of(const TableFile& file, const io::TableOptions& table) {
  return {kReadOp, file.path, Errc::invalid_value, *file.open(table)};
}

// Returns the files that have records.
std::vector<const TableFile*> filled_tables(const std::vector<TableFile>& files,
                                            const io::TableOptions& table,
                                            const ReadOptions& options) {
  std::vector<const TableFile*> out;
  for (const TableFile& file : files) {
    try {
      if (is_empty_part(sample_of(file, table), options)) continue;
    } catch (const FormatError&) {
      refuse_graph_file(file, table);
      throw;
    }
    if (io::is_listed(".ttl .nt .nq .trig .obo", io::suffix_of(file.path))) {
      refuse_graph_file(file, table);
    }
    out.push_back(&file);
  }
  return out;
}

// Presents the parts of an export as one file.
TableFile as_one_file(const ExportParts& parts, const io::TableOptions& table) {
  if (parts.size() == 1) return *parts[0].file;
  return {text(parts[0].file->name, " and ", parts.size() - 1, " more"),
          ConcatenatedTable(parts, table).path(), [&parts](const io::TableOptions& options) {
            return std::make_unique<ConcatenatedTable>(parts, options);
          }};
}

// Whether `columns` or `parents` mean this table. Any table has columns with given numbers, so
// among several exports a title is needed. The table of the parents themselves may have their
// column too, so without a given child the records need an id of their own.
bool has_given_columns(const TableLayout& layout, bool is_only_export, const ReadOptions& options) {
  if (!names_columns(options) || is_only_export) return names_columns(options);
  const auto is_title = [](const auto& c) { return std::holds_alternative<std::string>(c); };
  if (std::ranges::any_of(options.columns, is_title)) return true;
  return std::ranges::any_of(options.parents, is_title) &&
         (options.id || parse_title(layout.header().title(layout.child)).is_id());
}

// Beside other exports, the records that a JSON object wraps need a titled or a given column of
// parents. Without one, they may be names with a column of roots, or continue another file.
void check_wrapped_parents(const TableFile& file, io::TableHead& records,
                           const io::TableOptions& table, const ReadOptions& options) {
  if (file.open(table)->format() != "JSON") return;
  const Match layout = layout_if_any(records, options);
  if (!layout || layout->given) return;
  if (layout->kind == TableLayout::Kind::pairs && !layout->by_values) return;
  if (io::TableHead wrapper = sample_of(file, table); holds_only_labels(wrapper, options)) {
    refuse_tables(file.path, "wrapped records without a title of parents",
                  "columns=(child, parent) (--columns) with their titles, or this file alone");
  }
}

ExportFacts facts_of(const Export& one, bool is_only_export, bool was_refused,
                     const io::TableOptions& table, const ReadOptions& options) {
  io::TableHead head = sample_of(
      one.parts.size() == 1 ? unwrapped(*one.parts[0].file) : as_one_file(one.parts, table), table);
  ExportFacts out{.has_several_parts = one.parts.size() > 1,
                  .is_only_export = is_only_export,
                  .resembles_labels = holds_only_labels(head, options),
                  .mixes_parents = one.mixed_layout.has_value(),
                  .was_refused = was_refused};
  if (!is_only_export && !out.has_several_parts && !out.resembles_labels) {
    check_wrapped_parents(*one.parts[0].file, head, table, options);
  }

  // Detection is slow, so it is left out where the plan does not depend on the layout.
  using enum ExportFacts::Layout;
  if (was_refused || (out.resembles_labels ? is_only_export : out.has_several_parts)) {
    const Match layout = out.mixes_parents ? one.mixed_layout : layout_if_any(head, options);
    out.layout = !layout ? none : layout->kind == TableLayout::Kind::pairs ? edges : other;
    out.has_given_columns = layout && has_given_columns(*layout, is_only_export, options);
  }
  if (was_refused) {
    io::TableHead first = sample_of(unwrapped(*one.parts[0].file), table);
    const Match layout = layout_if_any(first, options);
    out.first_part_has_depths = layout && layout->depth && layout->kind == TableLayout::Kind::depth;
  }
  return out;
}

bool is_forest(const Hierarchy& h) {
  return std::cmp_equal(h.edges().size() + h.roots().size(), h.size());
}

// Whether a tree's ids repeat, as when they count within each parent. Such nodes get names like
// "1/2", which may mean another node in another part.
bool has_derived_names(const Hierarchy& tree) {
  if (!statements_of(tree).traits.names_are_paths) return false;
  for (std::int32_t node = 0; node < tree.size(); ++node) {
    if (!has_id(tree, node) && tree.label(node) != tree.nodes()[at(node)]) return true;
  }
  return false;
}

// Reads the parts one by one too, because each file may have its own way to write ids, paths and
// missing or repeated levels. A misreading adds roots or nodes, so the result with fewer is chosen.
Hierarchy compare_with_parts(Hierarchy whole, const ExportParts& parts,
                             const io::TableOptions& table) {
  const HierarchyReport report = HierarchyBuilder::report_of(whole);

  // Read the parts that are hierarchies by themselves.
  MissingRows ignored;  // only those of the whole count
  std::vector<Hierarchy> trees;
  std::vector<ExportParts> runs(1);  // each tree's part, with the neighbours that have no tree
  for (const ExportPart& part : parts) {
    if (std::optional<Hierarchy> alone = read_alone(part, table, report.options, &ignored)) {
      if (!trees.empty()) runs.emplace_back();
      trees.push_back(std::move(*alone));
    }
    runs.back().push_back(part);
  }

  // A part that is no hierarchy by itself, such as a list of roots, is read with its neighbour.
  // Joining the parts by name also refuses conflicting numbers.
  const bool has_paths = is_tree_of_paths(whole);
  bool is_complete = has_paths ? trees.size() == parts.size() : !trees.empty();
  JoinedTrees by_name(kReadOp);
  for (std::size_t i = 0; !has_paths && i < trees.size(); ++i) {
    const TableFile file = as_one_file(runs[i], table);
    const auto tree =
        runs[i].size() == 1 ? trees[i] : read_alone({&file}, table, report.options, &ignored);
    is_complete = is_complete && tree;
    by_name.add(tree.value_or(trees[i]), file.path);
  }

  if (is_complete) {
    by_name.builder().report().read_as = report.read_as;
    const Hierarchy joined = has_paths ? join_paths(trees, report) : by_name.builder().finish();

    // Among named nodes, a marker of roots that is taken for a parent adds a node but removes
    // roots.
    const auto size_of = [has_paths](const Hierarchy& h) {
      return std::tuple(has_paths ? 0 : h.size(), h.roots().size(), h.size());
    };
    const bool merges_others =
        is_forest(whole) && !is_forest(joined) && std::ranges::any_of(trees, has_derived_names);
    if (size_of(joined) < size_of(whole) && !merges_others) whole = joined;
  }
  return join_roots(std::move(whole), trees);
}

// Joins parts that are ambiguous only as one table, as when a later one restates a parent under a
// new id. Returns nullopt unless all are read alike, and the namesakes have the same parent.
std::optional<Hierarchy> join_restated(const ExportParts& parts, const io::TableOptions& table,
                                       const ReadOptions& options, MissingRows& missing) {
  JoinedTrees by_name(kReadOp);
  std::string& read_as = by_name.builder().report().read_as;
  for (const ExportPart& part : parts) {
    const std::optional<Hierarchy> alone = read_alone(part, table, options, &missing);
    if (!alone || (!read_as.empty() && read_as != alone->report().read_as)) return {};
    read_as = alone->report().read_as;
    by_name.add(*alone, part.file->path);
  }
  Hierarchy joined = by_name.builder().finish();
  return is_forest(joined) ? std::optional(std::move(joined)) : std::nullopt;
}

// Reads the parts with the options that the first has alone. Returns nullopt unless that gives a
// forest.
std::optional<Hierarchy> read_like_first(const ExportParts& parts, const io::TableOptions& table,
                                         const ReadOptions& options) {
  const std::optional<Hierarchy> first = read_alone(parts[0], table, options, nullptr);
  const TableFile file = as_one_file(parts, table);
  const auto whole =
      first ? read_alone({&file}, table, first->report().options, nullptr) : std::nullopt;
  if (!whole || !is_forest(*whole)) return {};
  return compare_with_parts(*whole, parts, table);
}

// Returns the result of the plan's first reading that succeeds.
Hierarchy read_export(const Export& one, const ExportPlan& plan, const io::TableOptions& table,
                      const ReadOptions& options, MissingRows& missing) {
  const TableFile file = as_one_file(one.parts, table);
  const auto whole = [&] {
    return read_table(origin_of_part(file, &missing), *file.open(table), options);
  };
  std::optional<Hierarchy> out;
  for (std::size_t i = 0; !out; ++i) {
    switch (plan.readings.at(i)) {
      case ExportReading::ids_and_names:
        out = read_mixed_parents(one, table);
        break;
      case ExportReading::part_by_part:
        out = join_restated(one.parts, table, options, missing);
        break;
      case ExportReading::like_first:
        out = read_like_first(one.parts, table, options);
        break;
      case ExportReading::smaller:
        out = compare_with_parts(whole(), one.parts, table);
        break;
      default:
        out = whole();
    }
  }
  return std::move(*out);
}

// A part alone may not show that "NA" marks its roots, so only a label proves that it is a node.
void refuse_root_mark(const Hierarchy& tree) {
  for (const std::string& root : tree.roots()) {
    if (root != "NA" || tree.label(root) != root) continue;
    refuse_tables({}, "the root 'NA' without a label",
                  "an empty cell for a missing parent, or a file that gives 'NA' a name");
  }
}

// Reads each export by its plan, and joins the results.
Hierarchy join_exports(const std::vector<TableFile>& files, const std::vector<Export>& exports,
                       const std::vector<ExportPlan>& plans, bool was_refused,
                       const io::TableOptions& table, const ReadOptions& options) {
  // Set the tables of labels aside.
  std::vector<std::size_t> trees;
  std::vector<const TableFile*> labels;
  std::int64_t empty_files = std::ssize(files);
  for (std::size_t i = 0; i < exports.size(); ++i) {
    empty_files -= std::ssize(exports[i].parts);
    if (plans[i].readings[0] != ExportReading::labels) {
      trees.push_back(i);
      continue;
    }
    for (const ExportPart& part : exports[i].parts) {
      refuse_graph_file(*part.file, table);
      labels.push_back(part.file);
    }
  }
  if (trees.empty()) {
    refuse_tables({}, text(files.size(), " files without parents, ", describe_files(files)),
                  text("one with a child and its parent a line, or columns=(child, parent) "
                       "(--columns) with their titles",
                       kJoinAdvice));
  }

  // Join the edges, and then add the labels.
  JoinedTrees joined(kReadOp);
  MissingRows missing;
  std::string read_as;
  for (const std::size_t i : trees) {
    const TableFile file = as_one_file(exports[i].parts, table);
    const Hierarchy tree = read_export(exports[i], plans[i], table, options, missing);
    joined.add(tree, file.path);
    read_as += text(read_as.empty() ? "" : ", ", tree.report().read_as, " of ", shown(file.name));
  }
  joined.builder().add_skipped("empty tables", empty_files);
  joined.builder().report().read_as = read_as;
  joined.builder().report().options = options;
  const auto sample = [&](const TableFile& file) { return sample_of(unwrapped(file), table); };
  add_all_labels(labels, sample, table, was_refused, joined.builder());
  warn_of_missing_rows(joined.builder(), missing);
  return joined.finish();
}

}  // namespace

std::optional<Hierarchy> read_taxonomy(const std::vector<TableFile>& files) {
  const TableFile* nodes = find_file(files, "nodes.dmp");
  const TableFile* names = find_file(files, "names.dmp");
  const bool alone = files.size() == 1;
  if (!(nodes != nullptr && names != nullptr) && !(alone && nodes != names)) return {};
  io::TableOptions dump;
  dump.format = "csv";
  dump.delimiter = '|';
  dump.comment = "";
  dump.code = Errc::invalid_value;
  constexpr std::size_t kFewestCells = 4;
  const auto first = (nodes != nullptr ? nodes : names)->open(dump);
  if (!first->next() || first->size() < kFewestCells) return {};
  if (nodes == nullptr) {
    refuse_tables(names->path, "names without their tree", "nodes.dmp as well, which holds it");
  }
  const GivenColumns columns{.child = std::int64_t{0}, .parent = std::int64_t{1}, .header = false};
  JoinedTrees tree(kReadOp);
  tree.add(read_table(origin_of_part(*nodes), *nodes->open(dump), columns), nodes->path);
  tree.builder().report().read_as = text("NCBI's taxonomy, tree of ", shown(nodes->name));
  const LabelColumns labels{.id = 0, .label = 1, .kind = 3, .text = "labels and synonyms"};
  if (names != nullptr) add_labels(*names, labels, *names->open(dump), tree.builder());
  const auto others = std::ssize(files) - (names != nullptr ? 2 : 1);
  tree.builder().add_skipped("other files", others);
  return tree.finish();
}

Hierarchy read_several(const std::vector<TableFile>& files, const ReadOptions& options) {
  if (auto taxonomy = read_taxonomy(files)) return std::move(*taxonomy);
  if (files.size() > kMostTables) {
    refuse_tables({}, text(files.size(), " files, ", describe_files(files)),
                  text("at most ", kMostTables, " that belong together"));
  }

  // Group the files into exports, and plan their readings.
  const io::TableOptions table = options_for_tables(options);
  std::vector<Export> exports = find_exports(filled_tables(files, table, options), table, options);
  merge_mixed_exports(exports, table, options);
  const auto plan_all = [&](bool was_refused) {
    std::vector<ExportPlan> out;
    out.reserve(exports.size());
    for (const Export& one : exports) {
      out.push_back(plan_export(facts_of(one, exports.size() == 1, was_refused, table, options)));
    }
    return out;
  };

  // A refusal may show that an export which resembles labels has a hierarchy after all.
  const std::vector<ExportPlan> plans = plan_all(false);
  try {
    return join_exports(files, exports, plans, false, table, options);
  } catch (const FormatError&) {
    const std::vector<ExportPlan> others = plan_all(true);
    const auto has_no_reading = [](const ExportPlan& plan) { return plan.readings.empty(); };
    if (others == plans || std::ranges::any_of(others, has_no_reading)) throw;
    Hierarchy out = join_exports(files, exports, others, true, table, options);
    if (names_columns(options)) refuse_root_mark(out);
    return out;
  }
}

void check_part(std::span<const std::string> paths, const ReadOptions& options) {
  if (!options.part || std::any_of(paths.begin(), paths.end(), has_parts)) return;
  refuse_tables(paths[0], text("part '", shown(*options.part), "'"),
                "none: only workbooks, archives and folders have parts");
}

TableFile file_at(const std::string& path) {
  return {system::text_of(system::path_of(path).filename()), path,
          [path](const io::TableOptions& table) { return io::open_table(kReadOp, path, table); }};
}

Hierarchy read_files(std::span<const std::string> paths, const ReadOptions& options) {
  if (paths.size() == 1) return Hierarchy::read(paths[0], options);
  if (paths.empty()) fail(Errc::empty_input, kReadOp, "files must not be empty");
  check_part(paths, options);
  std::vector<TableFile> files;
  for (const std::string& path : paths) {
    if (!io::is_regular(path)) {
      (void)io::open_file(kReadOp, path);  // throws if it cannot be opened
      refuse_tables(path, "a folder or a stream among several files", "a file");
    }
    files.push_back(file_at(path));
  }
  return read_several(files, options);
}

Hierarchy read_folder(const std::string& path, const ReadOptions& options) {
  const std::filesystem::path folder = system::path_of(path);

  // `part` names one file of the folder.
  if (options.part) {
    const std::string file = system::text_of(folder / system::path_of(*options.part));
    if (!io::is_regular(file)) {
      refuse_tables(path, text("the unknown file '", shown(*options.part), "'"),
                    "part= with the name of one");
    }
    ReadOptions rest = options;
    rest.part.reset();
    HierarchyParts parts = Hierarchy::read(file, rest).parts();
    parts.report.options.part = options.part;
    return Hierarchy::from_parts(std::move(parts));
  }

  // List the files and the visible subfolders.
  std::vector<std::string> names, subfolders, found;
  std::error_code error;
  for (std::filesystem::directory_iterator at(folder, error), end; !error && at != end;
       at.increment(error)) {
    std::error_code unknown;
    const std::string name = system::text_of(at->path().filename());
    if (at->is_regular_file(unknown)) names.push_back(name);
    const bool is_hidden = name.starts_with('.') || name.starts_with('_');
    if (!is_hidden && at->is_directory(unknown)) subfolders.push_back(name + "/*");
  }
  if (error) {
    fail_to_open(kReadOp, path, error);
  }

  // Select the tables, in the order of their names.
  std::sort(names.begin(), names.end());
  std::vector<std::size_t> tables = io::data_files(names);
  std::erase_if(tables, [&names](std::size_t i) { return !io::is_table_name(names[i]); });
  found.reserve(tables.size());
  for (const std::size_t i : tables) {
    found.push_back(system::text_of(folder / system::path_of(names[i])));
  }
  if (found.empty()) {
    refuse_tables(path, "a folder without tables",
                  text("a file, or, for the tree of the folders themselves, what `find ", path,
                       " > paths.txt` writes"));
  }

  // Warn of what is left out, and read the rest.
  std::sort(subfolders.begin(), subfolders.end());
  names.insert(names.end(), subfolders.begin(), subfolders.end());
  io::warn_of_unread(kReadOp, path, names, tables);
  return read_files(found, options);
}

Hierarchy read_archived(const io::ArchivedTables& tables, const ReadOptions& options) {
  std::vector<TableFile> files;
  for (std::size_t i = 0; i < tables.count(); ++i) {
    files.push_back({tables.name(i), tables.path(i), [&tables, i](const io::TableOptions& table) {
                       return tables.open(i, table);
                     }});
  }
  return read_several(files, options);
}

}  // namespace spiraltorch::read
