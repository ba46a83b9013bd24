#include "hierarchy/read/export_parts.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>

#include "base/index.hpp"
#include "hierarchy/node_graph.hpp"
#include "hierarchy/node_lookup.hpp"
#include "hierarchy/read/column_stats.hpp"
#include "hierarchy/read/header.hpp"
#include "hierarchy/read/json_records.hpp"
#include "hierarchy/read/layout_rules.hpp"
#include "hierarchy/read/rows.hpp"
#include "hierarchy/read/tree_names.hpp"
#include "hierarchy/statements.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::read {
namespace {

constexpr const char* kExportOp = "read";

// Opens a file's records, also if a single JSON object holds them.
std::unique_ptr<io::Table> open_part(const ExportPart& part, const io::TableOptions& options) {
  const TableFile& file = *part.file;
  auto table = file.open(options);
  if (table->format() != "JSON" || part.is_one_row) return table;
  const io::TableHead head(kExportOp, file.path, options.code, *table, {.rows = 2});
  auto records = open_json_records({kExportOp, file.path}, head);
  return records ? std::move(records) : file.open(options);
}

// What a file may share with the other parts of its export.
struct PartDescription {
  ExportPart part;
  ExportKey by_titles{};  // its titles, or else a first line that may be a header of unknown words
  ExportKey by_levels{};  // if it has levels and no titles
  std::optional<std::size_t> convention{};  // its depth of roots, or else its key column
};

// Returns the depth of a table's roots, 0 or 1, if it has a column of depths and begins with a
// root. A part that continues the branch of the one before has none.
std::optional<std::size_t> root_depth_of(const io::TableHead& head, const TableLayout& layout) {
  if (layout.kind != TableLayout::Kind::depth || !layout.depth || layout.skip >= head.rows()) {
    return {};
  }
  const std::optional<std::size_t> first = depth_of(head.value(layout.skip, *layout.depth));
  for (std::size_t row = layout.skip; row < head.rows(); ++row) {
    if (depth_of(head.value(row, *layout.depth)) == 0U && first != 0U) return {};
  }
  return first <= 1U ? first : std::nullopt;
}

// Returns the column that the titled parents refer to, such as that of ids or of names. A part
// whose parents are mostly in other files has none.
std::optional<std::size_t> key_column_of(const io::TableHead& head, const TableLayout& layout) {
  if (layout.parents.empty() || layout.by_position || layout.by_values) return {};
  const std::size_t key = layout.by_label ? layout.label.value_or(layout.child) : layout.child;
  if (ColumnStats(head, layout.skip).found(layout.parents[0], key) < 0.5) return {};
  return key;
}

PartDescription describe_part(const TableFile& file, const io::TableOptions& table,
                              const ReadOptions& options) {
  PartDescription out{{&file}};
  io::TableHead head(kExportOp, file.path, table.code, *open_part(out.part, table));
  const Header header = detect_header(head, options);
  const std::optional<TableLayout> layout = layout_if_any(head, options);

  // Row numbers start again in each file, whether they refer to parents or only name the rows.
  const bool has_row_names = header.skip > 0 && head.width(header.skip - 1) < header.titles.size();
  if (has_row_names || (layout && layout->kind == TableLayout::Kind::lines)) return out;
  // Each file has its own width of indents.
  if (layout && layout->kind == TableLayout::Kind::depth && !layout->depth) return out;

  const std::string format(head.format());
  if (!header.titles.empty()) {
    out.by_titles = {.titles = header.titles, .format = format};
    out.part.header_rows = header.skip;
  } else if (options.header != false && resembles_header(head)) {
    out.by_titles = {.titles = head.values(0), .format = format};
    out.part.header_rows = 1;
  }
  if (!layout) return out;

  if (header.titles.empty() && !layout->levels.empty() && layout->skip == 0) {
    out.by_levels = {.levels = text(layout->text(), " of ", head.columns()), .format = format};
  }
  const bool has_pairs = layout->kind == TableLayout::Kind::pairs;
  out.convention = has_pairs ? key_column_of(head, *layout) : root_depth_of(head, *layout);
  return out;
}

std::ptrdiff_t count_titled(const std::vector<PartDescription>& all, const ExportKey& key) {
  return key.titles.empty() ? 0 : std::ranges::count(all, key, &PartDescription::by_titles);
}

// A single JSON record can resemble a map from children to parents. It is a row if its keys are the
// titles of other files.
void mark_single_rows(std::vector<PartDescription>& all, const io::TableOptions& table) {
  const ExportKey parent_map{.titles = {"child", "parent"}, .format = "JSON"};
  for (PartDescription& own : all) {
    if (own.by_titles != parent_map) continue;
    const TableFile& file = *own.part.file;
    const io::TableHead head(kExportOp, file.path, table.code, *file.open(table));
    const ExportKey as_row{.titles = head.names(), .format = "JSON"};
    if (as_row == parent_map || count_titled(all, as_row) == 0) continue;
    own = {.part = {.file = &file, .is_one_row = true}, .by_titles = as_row};
  }
}

// Maps each root to the only other node with its label, if there is one.
std::map<std::int32_t, std::int32_t> find_namesakes(const Hierarchy& whole) {
  const NodeGraph& graph = graph_of(whole);
  const NodeIds& labels = labels_of(whole).label_of;
  std::map<std::int32_t, NodeIds> others;  // by the label of a root
  for (const std::int32_t root : graph.roots) others[labels[at(root)]];
  for (std::int32_t node = 0; node < whole.size(); ++node) {
    const auto found = others.find(labels[at(node)]);
    if (found != others.end() && graph[node].up >= 0) found->second.push_back(node);
  }

  std::map<std::int32_t, std::int32_t> out;
  for (const std::int32_t root : graph.roots) {
    const NodeIds& namesakes = others[labels[at(root)]];
    if (namesakes.size() == 1) out[root] = namesakes[0];
  }
  return out;
}

// Builds one tree of all paths of these trees, in which equal paths become one. Each root of
// `joined` takes the place of its namesake.
Hierarchy with_joined_paths(std::span<const Hierarchy> trees, const HierarchyReport& report,
                            const std::map<std::int32_t, std::int32_t>& joined) {
  TreeNames paths;
  std::vector<NodeIds> places_by_tree;
  for (const Hierarchy& tree : trees) {
    const NodeGraph& graph = graph_of(tree);
    const auto above = [&](std::int32_t node) {
      return joined.contains(node) ? joined.at(node) : graph[node].up;
    };
    NodeIds& places = places_by_tree.emplace_back(tree.nodes().size(), -1);
    NodeIds waiting;
    for (std::int32_t first = 0; first < tree.size(); ++first) {
      for (std::int32_t up = first; up >= 0 && places[at(up)] < 0; up = above(up)) {
        waiting.push_back(up);
      }
      for (; !waiting.empty(); waiting.pop_back()) {
        const std::int32_t node = waiting.back();
        const std::int32_t place = above(node) < 0 ? TreeNames::kNoParent : places[at(above(node))];
        places[at(node)] = joined.contains(node) ? place : paths.path(place, tree.label(node));
      }
    }
  }

  HierarchyBuilder builder(kExportOp);
  const NodeIds ids = paths.finish(builder);
  for (std::size_t i = 0; i < trees.size(); ++i) {
    for (std::int32_t& place : places_by_tree[i]) place = ids[at(place)];
    builder.add_further_texts(trees[i].parts(), places_by_tree[i]);
  }
  builder.report() = report;
  return builder.finish();
}

}  // namespace

std::vector<Export> find_exports(const std::vector<const TableFile*>& files,
                                 const io::TableOptions& table, const ReadOptions& options) {
  std::vector<PartDescription> all;
  all.reserve(files.size());
  for (const TableFile* file : files) all.push_back(describe_part(*file, table, options));
  mark_single_rows(all, table);

  // Files belong together by the titles that they share, or else by being read alike. A file with
  // another convention begins a new export.
  std::vector<Export> out;
  struct Latest {
    std::size_t number;
    std::optional<std::size_t> convention;
  };
  std::map<ExportKey, Latest> latest;  // the last export with each key
  for (PartDescription& own : all) {
    const bool shares_titles = count_titled(all, own.by_titles) > 1;
    if (!shares_titles) own.part.header_rows = 0;
    const ExportKey& key = shares_titles ? own.by_titles : own.by_levels;
    const Latest fresh{out.size(), own.convention};
    Latest& last = latest.try_emplace(key, fresh).first->second;
    if (!last.convention) last.convention = own.convention;
    if (key == ExportKey{} || (own.convention && own.convention != last.convention)) last = fresh;
    if (last.number == out.size()) out.push_back({key});
    out[last.number].parts.push_back(own.part);
  }
  return out;
}

TableFile unwrapped(const TableFile& file) {
  const auto open = [&file](const io::TableOptions& options) {
    auto table = file.open(options);
    if (table->format() != "JSON") return table;

    // An object without nested values wraps nothing, although it may resemble a map of parents.
    const std::size_t cells = table->next() ? table->size() : 0;
    bool is_flat = true;
    for (std::size_t i = 0; i < cells; ++i) is_flat &= (*table)[i].kind != io::Cell::Kind::nested;
    return open_part({.file = &file, .is_one_row = is_flat}, options);
  };
  return {file.name, file.path, open};
}

ConcatenatedTable::ConcatenatedTable(ExportParts parts, io::TableOptions options)
    : parts_(std::move(parts)), options_(std::move(options)) {
  op_ = kExportOp;
  code_ = options_.code;
  path_ = spiraltorch::text(parts_[0].file->path, " and ", parts_.size() - 1, " more");
  rewind(0);
}

void ConcatenatedTable::rewind(std::size_t skip) {
  part_ = open_part(parts_[0], options_);
  opened_ = 1;
  has_ended_ = false;
  skipped_ = {};
  while (skip > 0 && next()) --skip;
}

bool ConcatenatedTable::next() {
  while (!has_ended_ && !part_->next()) {
    count_skipped();
    has_ended_ = opened_ == parts_.size();
    if (has_ended_) break;

    // Open the next part, and pass its header.
    const ExportPart& part = parts_[opened_++];
    part_ = open_part(part, options_);
    std::size_t passed = 0;
    while (passed < part.header_rows && part_->next()) ++passed;
    if (passed > 1) skipped_.others.emplace_back("above the header", passed - 1);
  }
  if (has_ended_) return false;

  if (opened_ == 1) skipped_.heading = part_->skipped().heading;
  if (part_->names().size() > names_.size()) names_ = part_->names();
  cells_.resize(part_->size());
  for (std::size_t i = 0; i < cells_.size(); ++i) cells_[i] = (*part_)[i];
  return true;
}

void ConcatenatedTable::count_skipped() {
  const io::Skipped& own = part_->skipped();
  skipped_.blank += own.blank;
  skipped_.comments += own.comments;
  skipped_.others.insert(skipped_.others.end(), own.others.begin(), own.others.end());
}

TableOrigin origin_of_part(const TableFile& file, MissingRows* missing_rows) {
  return {kExportOp, file.path, Errc::invalid_value, WarningKinds::of_table, missing_rows};
}

std::optional<Hierarchy> read_alone(const ExportPart& part, const io::TableOptions& table,
                                    const ReadOptions& options, MissingRows* missing_rows) try {
  if (part.is_one_row) return {};
  return read_table(origin_of_part(*part.file, missing_rows), *part.file->open(table), options);
} catch (const FormatError&) {
  return {};
} catch (const InvalidArgument&) {
  return {};
}

bool is_tree_of_paths(const Hierarchy& tree) {
  const bool reads_ids = HierarchyBuilder::report_of(tree).options.id.has_value();
  if (reads_ids || !statements_of(tree).traits.names_are_paths) return false;
  const NodeGraph& graph = graph_of(tree);
  for (std::int32_t node = 0; node < tree.size(); ++node) {
    if (has_id(tree, node) || graph.parents.size(node) > 1) return false;
  }
  return true;
}

Hierarchy join_paths(std::span<const Hierarchy> trees, const HierarchyReport& report) {
  return with_joined_paths(trees, report, {});
}

Hierarchy join_roots(Hierarchy whole, std::span<const Hierarchy> parts) {
  if (!is_tree_of_paths(whole)) return whole;
  const NodeGraph& graph = graph_of(whole);
  const std::map<std::int32_t, std::int32_t> namesakes = find_namesakes(whole);
  if (namesakes.empty()) return whole;

  // Collect the labels that one part gives to a root and to another node.
  std::vector<std::string> distinct;
  for (const Hierarchy& part : parts) {
    for (const auto& pair : find_namesakes(part)) distinct.push_back(part.label(pair.first));
  }

  // Join the other roots, unless the namesake is, or has come to be, below the root itself.
  std::map<std::int32_t, std::int32_t> joined;
  for (const auto& [root, namesake] : namesakes) {
    std::int32_t top = namesake;
    while (joined.contains(top) || graph[top].up >= 0) {
      top = joined.contains(top) ? joined[top] : graph[top].up;
    }
    if (top != root && std::ranges::count(distinct, whole.label(root)) == 0)
      joined[root] = namesake;
  }
  if (joined.empty()) return whole;
  return with_joined_paths({&whole, 1}, HierarchyBuilder::report_of(whole), joined);
}

}  // namespace spiraltorch::read
