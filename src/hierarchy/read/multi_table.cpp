#include "hierarchy/read/multi_table.hpp"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <iterator>
#include <utility>
#include <variant>

#include "base/index.hpp"
#include "base/shown.hpp"
#include "hierarchy/hierarchy_builder.hpp"
#include "hierarchy/read/export_parts.hpp"
#include "hierarchy/read/header.hpp"
#include "hierarchy/read/json_records.hpp"
#include "hierarchy/read/layout_rules.hpp"
#include "hierarchy/read/node_labels.hpp"
#include "hierarchy/read/normalize_nodes.hpp"
#include "hierarchy/readers.hpp"
#include "io/formats.hpp"
#include "io/graph/graph_table.hpp"
#include "io/table_head.hpp"
#include "io/unpack.hpp"
#include "io/word_list.hpp"
#include "io/workbook_sheet.hpp"
#include "spiraltorch/base/file_not_found.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "system/file.hpp"

namespace spiraltorch::read {
namespace {

/// Joins the hierarchies of several files by their node names.
class JoinedTrees {
 public:
  explicit JoinedTrees(const char* op) : builder_(op) {}

  /// Adds a file's hierarchy; `file` is for messages. Throws FormatError if a node has another
  /// label than in earlier files, or another parent, unless all files only list edges.
  void add(const HierarchyParts& parts, const std::string& file, bool is_edge_list) {
    std::vector<std::int32_t> ids;
    ids.reserve(parts.nodes.size());
    for (const std::string& name : parts.nodes) ids.push_back(builder_.node(name));
    for (std::size_t i = 0; i < parts.labels.size(); ++i) {
      if (parts.labels[i] == parts.nodes[i]) continue;
      const std::string& label = builder_.names().label(ids[i]);
      if (label != parts.nodes[i] && label != parts.labels[i])
        refuse_reused_id(file, parts.nodes[i], "label");
      builder_.names().set_label(ids[i], parts.labels[i]);
    }
    builder_.add_further_texts(parts, ids);

    // Add the edges. One that is new must not leave a node that had a parent before.
    are_edge_lists_ = are_edge_lists_ && is_edge_list;
    std::vector<bool> had_parent(at(builder_.names().size()));
    for (const Edge& e : builder_.edges()) had_parent[at(e.child)] = !are_edge_lists_;
    for (const Edge& e : parts.edges) {
      const std::size_t before = builder_.edges().size();
      builder_.edge(ids[at(e.child)], ids[at(e.parent)], e.weight);
      if (had_parent[at(ids[at(e.child)])] && builder_.edges().size() > before)
        refuse_reused_id(file, parts.nodes[at(e.child)], "parent");
    }
    add_report(parts.report);
  }

  /// The nodes and edges added so far, with the trees' reports.
  [[nodiscard]] HierarchyBuilder& builder() noexcept { return builder_; }

  [[nodiscard]] Hierarchy finish() {
    add_warnings(builder_);
    return builder_.finish();
  }

  /// Adds to the report how a file was read.
  void describe(const std::string& reading, const TableFile& file) {
    std::string& read_as = builder_.report().read_as;
    read_as += text(read_as.empty() ? "" : ", ", reading, " of ", shown(file.name));
  }

  void add_unused(const std::string& column) {
    std::vector<std::string>& unused = builder_.report().unused_columns;
    if (std::ranges::count(unused, column) == 0) unused.push_back(column);
  }

 private:
  void add_report(const HierarchyReport& own) {
    HierarchyReport& report = builder_.report();
    std::ranges::copy(own.warnings, std::back_inserter(report.warnings));
    for (const std::string& column : own.unused_columns) add_unused(column);
    report.duplicate_edges += own.duplicate_edges;
    report.self_edges += own.self_edges;
    report.records_without_node += own.records_without_node;
    for (const auto& [reason, count] : own.skipped) builder_.add_skipped(reason, count);
  }

  HierarchyBuilder builder_;
  bool are_edge_lists_ = true;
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

io::TableHead sample_of(const TableFile& file, const io::TableOptions& table) {
  return {kReadOp, file.path, Errc::invalid_value, *file.open(table)};
}

TableOrigin origin_of_part(const TableFile& file, ListedRoots* listed_roots = nullptr) {
  return {kReadOp, file.path, Errc::invalid_value, WarningKinds::of_table, listed_roots};
}

// Adds a table's labels to the existing nodes.
void add_labels(const TableFile& file, const LabelColumns& columns, io::Table& table,
                HierarchyBuilder& to) {
  to.add_skipped("names of no node", read_labels(table, columns, to));
  to.report().read_as += text(", ", columns.text, " of ", shown(file.name));
}

// Adds the labels of all label tables. The first name that a node gets is its label. Beside tables
// that also resemble labels, one that repeats its ids, renames nodes or would be skipped
// may be another level, and is refused.
void add_all_labels(const std::vector<const TableFile*>& files, const io::TableOptions& options,
                    bool needs_unique_ids, HierarchyBuilder& to) {
  std::vector<std::pair<const TableFile*, LabelColumns>> found;
  const auto refuse = [](const TableFile* file, const char* got) {
    refuse_tables(file->path, got, "the given columns, or the names of nodes without a label");
  };
  const auto find = [&](const TableFile* file) {
    std::optional<LabelColumns> columns = find_label_columns(sample_of(*file, options), to);
    if (needs_unique_ids && !columns) refuse(file, "a table that would not be read");
    return columns;
  };
  for (const TableFile* file : files) {
    const std::optional<LabelColumns> columns = find(file);
    if (!columns) continue;
    if (needs_unique_ids && columns->repeats_ids && columns->naming != LabelKind::further) {
      refuse_tables(file->path, text("several rows for one node, read as ", columns->text),
                    "one row for each, or the titles of the given columns");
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
      add_labels(*file, columns, *file->open(options), to);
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
  // Other options would make a header of the only row of a page.
  const ReadOptions plain{.header = options.header == false ? options.header : std::nullopt};
  return has_no_records(head, plain) || (head.columns() == 0 && head.is_complete());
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

// Presents the records of an export's parts as one file.
TableFile as_one_file(const ExportParts& parts, const io::TableOptions& table) {
  const TableFile& first = *parts[0].file;
  if (parts.size() == 1) {
    return {first.name, first.path,
            [&first](const io::TableOptions& o) { return open_records(first, o); }};
  }
  return {text(first.name, " and ", parts.size() - 1, " more"),
          ConcatenatedTable(parts, table).path(), [parts = parts](const io::TableOptions& o) {
            return std::make_unique<ConcatenatedTable>(parts, o);
          }};
}

// Whether `columns` or `parents` mean this table. Any table has columns with given numbers, so
// a title is needed. The table of the parents themselves may have their
// column too, so without a given child the records need an id of their own.
bool has_given_columns(const TableLayout& layout, const ReadOptions& options) {
  const auto is_title = [](const auto& c) { return std::holds_alternative<std::string>(c); };
  if (std::ranges::any_of(options.columns, is_title)) return true;
  return std::ranges::any_of(options.parents, is_title) &&
         (options.id || parse_title(layout.header().title(layout.child)).is_id());
}

struct Export {
  ExportParts parts;
  TableFile file;
  Match layout{};
  bool may_hold_labels = false;
  bool is_tree = false;
};

// Whether a labelled level repeats an id of the level above, whose labels other files may give.
// They decide whether that is padding, but are only joined later.
bool repeats_unlabelled_id(const Export& one, const io::TableOptions& table) {
  const auto repeats = [&](const TableLayout::Level& above, const TableLayout::Level& level) {
    if (above.label || !level.label) return false;
    const io::TableHead head = sample_of(one.file, table);
    return ColumnStats(head, one.layout->skip).has_equal_cells(above.id, level.id);
  };
  return std::ranges::adjacent_find(one.layout->levels, repeats) != one.layout->levels.end();
}

// Decides by their titles which exports hold parents. One such as "code,name" does only if the
// options name its columns, or if it has a layout and no other export holds parents.
std::vector<Export> assign_roles(const std::vector<ExportParts>& all, const io::TableOptions& table,
                                 const ReadOptions& options) {
  std::vector<Export> out;
  for (const ExportParts& parts : all) {
    Export& one = out.emplace_back(Export{parts, as_one_file(parts, table)});
    io::TableHead head = sample_of(one.file, table);
    one.layout = layout_if_any(head, options);
    one.may_hold_labels = may_hold_labels(head, one.layout, options);
    one.is_tree = all.size() == 1 || !one.may_hold_labels ||
                  (one.layout && has_given_columns(*one.layout, options));
    if (one.layout && one.is_tree && (!one.layout->titles.empty() || names_columns(options)))
      continue;
    for (const ExportPart& part : parts) refuse_graph_file(*part.file, table);
  }
  if (std::ranges::none_of(out, &Export::is_tree) && !names_columns(options)) {
    for (Export& one : out) one.is_tree = one.layout && !one.layout->by_position;
  }
  return out;
}

// Given columns accept parents without a row. They apply to all files, so only one may have edges.
std::string advise_further_roots(const std::vector<Export>& exports) {
  const Match& layout = std::ranges::find_if(exports, &Export::is_tree)->layout;
  if (std::ranges::count_if(exports, &Export::is_tree) > 1 || !layout || layout->parents.empty()) {
    return {};
  }
  return ". To read such parents as further roots, pass " +
         pasteable(layout->header().options_for({layout->child, layout->parents[0]}));
}

// Reads the exports that hold parents, and joins them.
void add_trees(const std::vector<Export>& exports, const io::TableOptions& table,
               const ReadOptions& options, ListedRoots* listed, JoinedTrees& to) {
  const bool is_joined = std::ranges::count_if(exports, &Export::is_tree) > 1;
  for (const Export& one : exports) {
    if (!one.is_tree) continue;
    if (one.layout && ((is_joined && one.layout->restarts_numbers) ||
                       (exports.size() > 1 && repeats_unlabelled_id(one, table)))) {
      refuse_tables(one.file.path, "the same ids on two levels",
                    "ids that tell the nodes of all files apart");
    }
    const Hierarchy tree =
        read_table(origin_of_part(one.file, listed), *one.file.open(table), options);
    to.builder().has_weights |= one.layout && one.layout->weight;
    to.add(tree.parts(), one.file.path, one.layout && is_edge_list(*one.layout, options));
    to.describe(HierarchyBuilder::report_of(tree).read_as, one.file);
    for (const ExportPart& part : one.parts) {
      for (std::size_t c = 0; c < part.titles.size(); ++c) {
        if (std::ranges::count(part.columns, c) == 0)
          to.add_unused(text('\'', shown(part.titles[c]), '\''));
      }
    }
  }
}

// Reads each file as a tree of its own. Its name precedes those of its nodes: "shop.csv/1".
Hierarchy read_file_trees(const std::vector<const TableFile*>& files, const io::TableOptions& table,
                          const ReadOptions& options) {
  ReadOptions own = options;
  own.layout.reset();
  JoinedTrees joined(kReadOp);
  for (const TableFile* file : files) {
    HierarchyParts parts = read_table(origin_of_part(*file), *file->open(table), own).parts();
    if (parts.labels.empty()) parts.labels = parts.nodes;
    for (std::string& name : parts.nodes) name.insert(0, file->name + '/');
    joined.add(parts, file->path, false);
    joined.describe(parts.report.read_as, *file);
  }
  joined.builder().report().options = options;
  return joined.finish();
}

// Whether an id holds only within its file.
bool reads_files_apart(const ReadOptions& options) {
  return options.layout == "file_levels" || options.layout == "file_trees";
}

// Reads those of the files that have records.
Hierarchy read_filled(const std::vector<TableFile>& files,
                      const std::vector<const TableFile*>& filled, const ReadOptions& options) {
  const io::TableOptions table = options_for_tables(options);
  if (options.layout == "file_levels") return read_file_levels(filled, table, options);
  if (options.layout == "file_trees") return read_file_trees(filled, table, options);

  // Group the files into exports, and find those with parents.
  const std::vector<Export> exports =
      assign_roles(find_exports(filled, table, options), table, options);
  if (std::ranges::none_of(exports, &Export::is_tree)) {
    refuse_tables({}, text(files.size(), " files without parents, ", describe_files(files)),
                  "one with a child and its parent a line, or columns=(child, parent) "
                  "(--columns) with their titles");
  }

  // Join the edges, and then add the labels.
  JoinedTrees joined(kReadOp);
  HierarchyBuilder& out = joined.builder();
  ListedRoots listed;
  add_trees(exports, table, options, exports.size() > 1 ? &listed : nullptr, joined);
  for (const std::string& root : listed.names) {
    if (const std::int32_t node = out.names().find(root); node >= 0)
      out.trace().roots.push_back(node);
  }
  out.add_skipped("empty tables", std::ssize(files) - std::ssize(filled));
  out.report().options = options;
  std::vector<const TableFile*> labels;
  bool has_alike_tree = false;
  for (const Export& one : exports) {
    if (!one.is_tree) labels.push_back(&one.file);
    has_alike_tree = has_alike_tree || (one.is_tree && one.may_hold_labels);
  }
  add_all_labels(labels, table, has_alike_tree, out);

  // Only now is it known which parents have a row in some table.
  const bool is_open = !listed.names.empty() && !names_columns(options);
  if (const std::string cause = is_open ? find_false_root(out, {listed.has_parents_by_name}) : "";
      !cause.empty()) {
    throw FormatError(kReadOp,
                      text(describe_files(files), ": ", cause, advise_further_roots(exports)),
                      Errc::invalid_value);
  }
  return joined.finish();
}

// Advises the first of the usual readings that links the nodes of files that were refused.
std::string suggest_reading(const std::vector<TableFile>& files,
                            const std::vector<const TableFile*>& filled, const ReadOptions& given) {
  const std::vector<PlausibleReading> readings{
      {"read each file as a tree with its own ids", {.layout = "file_trees"}},
      {"read each file as a level, from the top down", {.layout = "file_levels"}},
      {"put each code below the one that begins it", {.layout = "codes"}},
      {"read children and parents from the first columns",
       {.columns = {std::int64_t{0}, std::int64_t{1}}}}};
  for (const auto& [purpose, added] : readings) try {
      ReadOptions options = given;
      options.layout = added.layout;
      if (!added.layout) options.columns = added.columns;
      const Hierarchy trial = read_filled(files, filled, options);
      if (added.layout == "file_levels" || 3 * std::ssize(trial.roots()) <= trial.size()) {
        return text(". To ", purpose, ", pass ", pasteable(added));
      }
    } catch (const Error&) {
      continue;  // this reading does not fit
    }
  return {};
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
  tree.add(read_table(origin_of_part(*nodes), *nodes->open(dump), columns).parts(), nodes->path,
           false);
  tree.builder().report().read_as = text("NCBI's taxonomy, tree of ", shown(nodes->name));
  const LabelColumns labels{.id = 0, .label = 1, .kind = 3, .text = "labels and synonyms"};
  if (names != nullptr) add_labels(*names, labels, *names->open(dump), tree.builder());
  const auto others = std::ssize(files) - (names != nullptr ? 2 : 1);
  tree.builder().add_skipped("other files", others);
  return tree.finish();
}

std::vector<TableFile> sheets_as_pages(const io::Table& table, const TableFile& file,
                                       const ReadOptions& options) {
  const auto* book = dynamic_cast<const io::SheetTable*>(&table);
  if (book == nullptr || book->sheets.size() < 2) return {};
  std::vector<TableFile> out;
  io::Titles first;
  for (const auto& [name, open] : book->sheets) try {
      const std::string sheet = text(", sheet '", shown(name), "'");
      TableFile page{file.name + sheet, file.path + sheet,
                     [open = open](const io::TableOptions&) { return open(); }};
      const io::TableHead head = sample_of(page, {});
      io::Titles titles = detect_header(head, options).titles;
      if (titles.empty() && head.rows() > 0 && resembles_header(head)) titles = head.values(0);
      if (out.empty()) first = titles;
      if (out.empty() || reads_files_apart(options) || (!titles.empty() && titles == first))
        out.push_back(std::move(page));
    } catch (const FormatError&) {
      if (out.empty()) throw;  // another sheet may be damaged, since it is not read
    }
  if (out.size() == 1) return {};
  out[0].open = [open = book->sheets[0].open,
                 others = std::ssize(book->sheets) - std::ssize(out)](const io::TableOptions&) {
    auto page = open();
    page->leave_out("other sheets", others);
    return page;
  };
  return out;
}

Hierarchy read_several(const std::vector<TableFile>& files, const ReadOptions& options) {
  if (auto taxonomy = read_taxonomy(files)) return std::move(*taxonomy);
  if (files.size() > kMostTables) {
    refuse_tables({}, text(files.size(), " files, ", describe_files(files)),
                  text("at most ", kMostTables, " that belong together"));
  }

  // Find the files and sheets that have records.
  const io::TableOptions table = options_for_tables(options);
  std::vector<TableFile> pages;
  for (const TableFile& file : files) {
    const bool is_book = io::is_listed(".xlsx .xlsm", io::suffix_of(file.path));
    const auto sheets =
        is_book ? sheets_as_pages(*file.open(table), file, options) : std::vector<TableFile>();
    pages.insert(pages.end(), sheets.begin(), sheets.end());
    if (sheets.empty()) pages.push_back(file);
  }
  const std::vector<const TableFile*> filled = filled_tables(pages, table, options);

  // Read them. A refusal gains the advice that fits all files.
  if (filled.empty()) fail(Errc::empty_input, kReadOp, describe_files(files) + " have no records");
  try {
    return read_filled(pages, filled, options);
  } catch (const FormatError& error) {
    if (error.code() != Errc::invalid_value || options.layout) throw;
    std::string_view cause = error.what();
    cause.remove_prefix(cause.find(' ') + 1);  // "[read] "
    if (cause.ends_with(kOtherLayout)) cause.remove_suffix(kOtherLayout.size());
    throw FormatError(kReadOp, text(cause, suggest_reading(pages, filled, options), kOtherLayout),
                      error.code());
  }
}

void check_part(std::span<const std::string> paths, const ReadOptions& options) {
  if (!options.part || std::any_of(paths.begin(), paths.end(), has_parts)) return;
  refuse_tables(paths[0], text("part '", shown(*options.part), "'"),
                "none: only workbooks, archives and folders have parts");
}

TableFile file_at(const std::string& path) {
  return {system::text_of(system::path_of(path).filename()), path,
          [path = path](const io::TableOptions& table) {
            return io::open_table(kReadOp, path, table);
          }};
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
  files.reserve(tables.count());
  for (std::size_t i = 0; i < tables.count(); ++i) {
    files.push_back({tables.name(i), tables.path(i), [&tables, i](const io::TableOptions& table) {
                       return tables.open(i, table);
                     }});
  }
  return read_several(files, options);
}

}  // namespace spiraltorch::read
