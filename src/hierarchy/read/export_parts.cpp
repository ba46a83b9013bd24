#include "hierarchy/read/export_parts.hpp"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <unordered_set>
#include <utility>

#include "base/index.hpp"
#include "base/shown.hpp"
#include "hierarchy/read/column_stats.hpp"
#include "hierarchy/read/header.hpp"
#include "hierarchy/read/json_records.hpp"
#include "hierarchy/read/layout_rules.hpp"
#include "hierarchy/read/normalize_nodes.hpp"
#include "hierarchy/read/rows.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::read {
namespace {

constexpr const char* kExportOp = "read";

// The first records of a file, and what they show.
struct PartSample {
  PartSample(const TableFile& file, const io::TableOptions& table, const ReadOptions& options)
      : head(kExportOp, file.path, table.code, *open_records(file, table)),
        header(detect_header(head, options)),
        layout(layout_if_any(head, options)) {
    // Row numbers start again in each file, whether they refer to parents or only name the rows.
    const bool has_row_names =
        header.skip > 0 && head.width(header.skip - 1) < header.titles.size();
    stays_alone = has_row_names || (layout && layout->kind == TableLayout::Kind::lines);
    is_titled = !header.titles.empty() && !detect_header(head, {}).titles.empty();
    if (header.titles.empty() && options.header != false && resembles_header(head)) {
      header = {.skip = 1, .titles = head.values(0)};
    }
  }

  io::TableHead head;
  Header header;
  Match layout;
  bool stays_alone = false;
  bool is_titled = false;  // if not, `header` is only a first line that may be one
};

// Whether a column holds mostly numbers or codes, or nothing if it has no names.
std::optional<bool> holds_codes(const ColumnStats& data, std::size_t column) {
  const std::size_t names =
      data.count_rows([&](std::size_t r) { return holds_name(data.value(r, column)); });
  const std::size_t codes =
      data.count_rows([&](std::size_t r) { return has_digit(data.value(r, column)); });
  return names == 0 ? std::nullopt : std::optional(4 * codes > 3 * names);
}

// Whether a file without titles is a further page of the one before it.
bool continues(const PartSample& own, const PartSample& before) {
  const std::size_t width = own.head.columns();
  const auto is_ragged = [](const PartSample& s) {
    return !s.is_titled && s.layout && s.layout->has_further_levels();
  };
  if (width != before.head.columns() && !(is_ragged(own) && is_ragged(before))) return false;
  const ColumnStats data(own.head, 0);
  const ColumnStats above(before.head, before.head.rows() > 1 ? before.header.skip : 0);
  std::unordered_set<std::string_view> known;
  for (std::size_t c = 0; c < std::min(width, before.head.columns()); ++c) {
    const auto one = holds_codes(data, c), other = holds_codes(above, c);
    if (one && other && one != other && !(data[c].numbers && data[c].distinct == 1)) return false;
    for (std::size_t r = 0; r < above.rows(); ++r) known.insert(above.value(r, c));
  }
  const auto is_known = [&](std::string_view v) { return !v.empty() && known.contains(v); };

  // It may still have a header of unknown words, or give a new name to each node.
  io::Titles cells;
  for (std::size_t r = 0; r < own.head.rows(); ++r)
    cells.insert(cells.end(),
                 {std::string(own.head.value(r, 0)), std::string(own.head.value(r, 1))});
  if (data.rows() > 2 && resembles_header(own.head) && !may_be_names(cells)) return false;
  if (width != 2 || before.head.columns() < 2) return true;
  const auto kind = before.layout ? before.layout->kind : TableLayout::Kind::pairs;
  const bool lists_nodes = kind == TableLayout::Kind::codes || above.is_nearly_key(1);
  return kind == TableLayout::Kind::depth || data.rows() < 3 || data[1].numbers ||
         !data.is_nearly_key(0) || !data.is_nearly_key(1) || data.any_value(1, is_known) ||
         data.overlap(0, 1) || (lists_nodes && !data.any_value(0, is_known));
}

// Whether a file's titles that the other lacks only describe its records.
bool adds_only_attributes(const PartSample& one, const PartSample& other) {
  const io::TitleIndex shared(other.header.titles);
  for (std::size_t c = 0; c < one.header.titles.size(); ++c) {
    const ColumnTitle title = parse_title(one.header.titles[c]);
    const bool has_role =
        title.is_id() || title.role != Role::none || (one.layout && one.layout->uses(c));
    if (has_role && !shared.find(one.header.titles[c])) return false;
  }
  return one.is_titled && (one.layout || other.layout);
}

io::TableHead head_of(ConcatenatedTable& part) {
  return {kExportOp, part.path(), Errc::invalid_value, part};
}

// Returns whether a part repeats the first root, at any depth of roots. Refuses any other part that
// begins less deep than the first, or at depth 1 after roots at 0: both are common for roots.
bool restates_root(const Evidence& first, const Evidence& own, const TableLayout& layout) {
  const std::size_t column = *layout.depth;
  const auto top = depth_of(first.value(0, column)), depth = depth_of(own.value(0, column));
  const auto is_top = [&](std::string_view v) { return depth_of(v) == top; };
  if (!depth || depth > std::max<std::size_t>(top.value_or(0), 1)) return false;
  if (depth > top && own.any_value(column, is_top)) return false;
  const bool is_restated = own.value(0, layout.child) == first.value(0, layout.child);
  if (is_restated || depth == top) return is_restated;
  refuse_readings(
      own.sample,
      text("it begins at the depth ", *depth, ", and ", first.sample.path(), " at ",
           top.value_or(0), ". If each file begins with a root, give the roots one depth"),
      {{"read the files as consecutive pages", {.layout = "depth"}}});
}

std::vector<std::size_t> count_parents(const HierarchyBuilder& tree) {
  std::vector<std::size_t> out(at(tree.names().size()));
  for (const Edge& e : tree.edges()) ++out[at(e.child)];
  return out;
}

}  // namespace

std::unique_ptr<io::Table> open_records(const TableFile& file, const io::TableOptions& options) {
  auto table = file.open(options);
  if (table->format() != "JSON") return table;
  const io::TableHead head(kExportOp, file.path, options.code, *table, {.rows = 2});
  auto records = open_json_records({kExportOp, file.path}, head);
  return records ? std::move(records) : file.open(options);
}

std::vector<ExportParts> find_exports(const std::vector<const TableFile*>& files,
                                      const io::TableOptions& table, const ReadOptions& options) {
  // A first line that several files share is their header.
  std::deque<PartSample> all;
  for (const TableFile* file : files) all.emplace_back(*file, table, options);
  for (PartSample& own : all) {
    const auto is_twin = [&](const PartSample& other) {
      return &other != &own && other.header.titles == own.header.titles;
    };
    own.is_titled = own.is_titled || (own.header.skip > 0 && std::ranges::any_of(all, is_twin));
  }

  // Each file joins the export of the latest one that it fits.
  std::vector<ExportParts> out;
  std::vector<std::size_t> export_of, firsts;
  for (std::size_t i = 0; i < files.size(); ++i) {
    const PartSample& own = all[i];
    const auto fits = [&](std::size_t earlier) {
      const PartSample &before = all[earlier], &first = all[firsts[export_of[earlier]]];
      if (own.stays_alone || before.stays_alone || own.head.format() != before.head.format())
        return false;
      if (!own.is_titled) return continues(own, before);
      return (before.is_titled && own.header.titles == before.header.titles) ||
             (adds_only_attributes(own, first) && adds_only_attributes(first, own));
    };
    std::size_t latest = i;
    while (latest > 0 && !fits(latest - 1)) --latest;
    export_of.push_back(latest > 0 ? export_of[latest - 1] : out.size());
    if (latest == 0) {
      out.emplace_back();
      firsts.push_back(i);
    }

    ExportPart& part =
        out[export_of[i]].emplace_back(ExportPart{files[i], own.is_titled ? own.header.skip : 0});
    const io::Titles& titles = all[firsts[export_of[i]]].header.titles;
    if (!own.is_titled || own.header.titles == titles) continue;
    part.titles = own.header.titles;
    const io::TitleIndex index(part.titles);
    for (const std::string& title : titles) part.columns.push_back(index.find(title));
  }
  return out;
}

std::optional<TableLayout> find_row_order(const ConcatenatedTable& whole,
                                          const ReadOptions& options) {
  ConcatenatedTable first = whole.alone(0);
  io::TableHead head = head_of(first);
  const Match layout = layout_if_any(head, options);
  return layout && layout->kind == TableLayout::Kind::depth ? layout : std::nullopt;
}

void compare_with_parts(const ConcatenatedTable& whole, const ReadOptions& options,
                        TableLayout& layout) {
  using Kind = TableLayout::Kind;
  const bool has_depths = layout.kind == Kind::depth && layout.depth && !options.layout;
  if ((layout.kind != Kind::levels || layout.is_verbatim) && layout.kind != Kind::paths &&
      !has_depths)
    return;
  const auto data_of = [&](std::size_t i) {
    ConcatenatedTable part = whole.alone(i);
    part.rewind(i == 0 ? layout.skip : whole.parts()[i].header_rows);
    return head_of(part);
  };
  const ReadOptions bare{.columns = {std::int64_t{0}}, .header = false};
  io::TableHead first_head = data_of(0);
  const Evidence first(first_head, bare);

  bool differ = false;
  for (std::size_t i = 0; i < whole.parts().size(); ++i) {
    auto& own = layout.spellings.emplace_back(
        TableLayout::Spelling{layout.dialect, layout.missing_level, layout.fill_down});
    io::TableHead head = data_of(i);
    if (head.rows() == 0 || first.rows() == 0) continue;
    const Evidence e(head, bare, {.has_all_rows = true});
    if (has_depths) own.restates_root = restates_root(first, e, layout);
    if (own.missing_level.empty()) own.missing_level = find_missing_level(e, layout);
    if (layout.kind == Kind::levels)
      own.fill_down = own.fill_down || fills_down(e, layout.levels[0].id);
    if (layout.kind == Kind::paths) own.dialect = dialect_of_part(e, layout);
    differ = differ || own.restates_root || own.missing_level != layout.missing_level ||
             own.fill_down != layout.fill_down || own.dialect.separator != layout.dialect.separator;
  }
  if (!differ) layout.spellings.clear();
}

bool is_edge_list(const TableLayout& layout, const ReadOptions& options) {
  const ColumnTitle child = parse_title(layout.header().title(layout.child));
  const bool has_ids =
      (child.is_id() && child.role != Role::child) || io::find_title(layout.titles, "id");
  return layout.kind == TableLayout::Kind::pairs &&
         (options.no_label || (!layout.label && !has_ids));
}

void check_moves(const ConcatenatedTable& whole, TableLayout layout, const ReadOptions& options,
                 const HierarchyBuilder& result) {
  const std::vector<std::size_t> parents = count_parents(result);
  if (is_edge_list(layout, options) || layout.is_turned || layout.is_closure ||
      std::ranges::max(parents) < 2)
    return;

  // Find the most parents that one part gives each node, and the parts that give it any.
  std::vector<std::size_t> most(parents.size());
  std::map<std::int32_t, std::size_t> later_part;
  layout.spellings.clear();
  layout.maybe_header = false;
  for (std::size_t i = 0; i < whole.parts().size(); ++i) try {
      if (i > 0) layout.skip = whole.parts()[i].header_rows;
      ConcatenatedTable part = whole.alone(i);
      io::TableHead head = head_of(part);
      const HierarchyBuilder alone = read_rows(head, part, layout);
      const std::vector<std::size_t> own = count_parents(alone);
      for (std::int32_t n = 0; n < alone.names().size(); ++n) {
        const std::int32_t node = own[at(n)] > 0 ? result.names().find(alone.names()[n]) : -1;
        if (node < 0) continue;
        if (most[at(node)] > 0) later_part[node] = i;
        most[at(node)] = std::max(most[at(node)], own[at(n)]);
      }
    } catch (const Error& error) {
      if (error.code() != Errc::empty_input) throw;  // a part may have only roots
    }

  for (const auto& [node, i] : later_part) {
    if (most[at(node)] < parents[at(node)])
      refuse_reused_id(whole.parts()[i].file->path, result.names()[node], "parent");
  }
}

void refuse_reused_id(const std::string& path, std::string_view id, std::string_view what) {
  throw FormatError(kExportOp,
                    text(path, ": '", shown(id), "' has another ", what,
                         " than in an earlier file. Give each node "
                         "its own id, or read one version alone. A node with several parents needs "
                         "all its rows in one file"),
                    Errc::invalid_value);
}

ConcatenatedTable::ConcatenatedTable(ExportParts parts, io::TableOptions options)
    : parts_(std::move(parts)), options_(std::move(options)) {
  op_ = kExportOp;
  code_ = options_.code;
  path_ = parts_[0].file->path;
  if (parts_.size() > 1) path_ += spiraltorch::text(" and ", parts_.size() - 1, " more");
  rewind(0);
}

void ConcatenatedTable::rewind(std::size_t skip) {
  part_ = open_records(*parts_[0].file, options_);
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
    part_ = open_records(*part.file, options_);
    std::size_t passed = 0;
    while (passed < part.header_rows && part_->next()) ++passed;
    if (passed > 1) skipped_.others.emplace_back("above the header", passed - 1);
  }
  if (has_ended_) return false;

  if (opened_ == 1) skipped_.heading = part_->skipped().heading;
  // Put the cells in the columns of the first part.
  const ExportPart& own = parts_[part_index()];
  const bool is_mapped = !own.columns.empty();
  if (!is_mapped && part_->names().size() > names_.size()) names_ = part_->names();
  if (is_mapped && part_->delimiter() != 0 && part_->size() > own.titles.size()) {
    part_->refuse(spiraltorch::text(part_->size(), " columns"),
                  spiraltorch::text(own.titles.size()));
  }
  cells_.resize(is_mapped ? own.columns.size() : part_->size());
  for (std::size_t i = 0; i < cells_.size(); ++i) {
    const std::optional<std::size_t> from = is_mapped ? own.columns[i] : i;
    cells_[i] = from ? (*part_)[*from] : kAbsent;
  }
  return true;
}

void ConcatenatedTable::count_skipped() {
  const io::Skipped& own = part_->skipped();
  skipped_.blank += own.blank;
  skipped_.comments += own.comments;
  skipped_.others.insert(skipped_.others.end(), own.others.begin(), own.others.end());
}

}  // namespace spiraltorch::read
