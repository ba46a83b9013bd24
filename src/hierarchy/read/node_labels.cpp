#include "hierarchy/read/node_labels.hpp"

#include <algorithm>
#include <vector>

#include "base/index.hpp"
#include "base/shown.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/column_roles.hpp"
#include "hierarchy/read/column_stats.hpp"
#include "hierarchy/read/header.hpp"
#include "hierarchy/read/table_layout.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::read {
namespace {

// Returns the node with this id. "1.0" matches 1, since tables with missing values write ids so.
std::int32_t find_node(const NodeNames& nodes, std::string_view id) {
  const std::int32_t node = nodes.find(id);
  const std::string_view whole = node < 0 ? whole_part(id) : std::string_view{};
  return whole.empty() ? node : nodes.find(whole);
}

LabelKind classify_title(std::string_view title) {
  for (const char* word :
       {"synonym", "alias", "vernacular", "commonname", "alternat", "altlabel", "altname"}) {
    if (title.find(word) != std::string_view::npos) return LabelKind::further;
  }
  const bool name = title.empty() || title.ends_with("name") || title.ends_with("label");
  return name ? LabelKind::name : LabelKind::text;
}

// Whether most of the nodes that a column names have labels.
bool have_labels(const ColumnStats& data, std::size_t id, const NodeNames& nodes) {
  std::size_t known = 0, labelled = 0;
  for (std::size_t r = 0; r < data.rows(); ++r) {
    const std::int32_t node = find_node(nodes, data.value(r, id));
    if (node < 0) continue;
    ++known;
    if (nodes.label(node) != nodes.names()[at(node)]) ++labelled;
  }
  return 2 * labelled > known;
}

// Returns whether a table contradicts an existing label. Rejects one with numbers that contradicts
// all: they belong to other things, as when categories and products are both numbered from 1.
bool reject_conflicting_labels(const io::TableHead& sample, const ColumnStats& data,
                               const LabelColumns& columns, const NodeNames& nodes) {
  std::string example;
  bool agrees = false;
  for (std::size_t r = 0; r < data.rows(); ++r) {
    const std::int32_t node = find_node(nodes, data.value(r, columns.id));
    if (node < 0) continue;
    const std::string& label = nodes.label(node);
    const std::string_view other = data.value(r, columns.label);
    if (label == nodes.names()[at(node)]) continue;
    agrees = agrees || label == other;
    if (label == other || !example.empty() || other.empty()) continue;
    example = text("'", shown(other), "' as number ", shown(data.value(r, columns.id)),
                   ", which another table calls '", shown(label), "'");
  }
  if (agrees || example.empty() || !data[columns.id].whole) return !example.empty();
  sample.refuse_file(example,
                     "tables of one hierarchy (a column called 'synonym' holds further names), or "
                     "the one that holds it alone");
}

// Of several columns of ids, the names belong to the one that is titled like them, or else to the
// only one that has a name of its own for each id.
std::size_t choose_ids(const io::TableHead& sample, const Header& titled, const ColumnStats& data,
                       const std::vector<std::size_t>& ids, std::size_t label) {
  for (const std::size_t c : ids) {
    if (titled.words[c].stem == titled.words[label].stem) return c;
  }
  const auto is_named = [&](std::size_t c) {
    return !data.find_conflict(c, label) && !data.find_conflict(label, c);
  };
  if (std::ranges::count_if(ids, is_named) == 1) return *std::ranges::find_if(ids, is_named);
  sample.refuse_file(text("names that may belong to ", titled.describe(ids[0]), " or to ",
                          titled.describe(ids[1])),
                     "one column of ids, or one that is titled 'id' beside 'name'");
}

// Returns the ids that several nodes have, which are therefore named by their paths.
NameTable find_shared_ids(const NodeNames& nodes) {
  NameTable out;
  for (std::int32_t node = 0; node < nodes.size(); ++node) {
    const std::string_view name = nodes.names()[at(node)], label = nodes.label(node);
    if (name != label && name.ends_with(text('/', label))) out.intern(label);
  }
  return out;
}

}  // namespace

bool may_hold_labels(const io::TableHead& sample, const std::optional<TableLayout>& layout,
                     const ReadOptions& options) {
  const Header header = detect_header(sample, {.header = options.header});
  const auto has = [&](auto wanted, auto field) {
    return std::ranges::count(header.words, wanted, field) > 0;
  };
  if (has(Role::parent, &ColumnTitle::role) || has(Role::child, &ColumnTitle::role)) return false;
  const bool has_id = has(NameKind::id, &ColumnTitle::kind);
  if (has_id && (!layout || has(NameKind::label, &ColumnTitle::kind))) return true;

  // Two other columns hold labels if they share no value, and the first holds the only ids.
  const ColumnStats data(sample, header.skip);
  const bool is_untitled = !has(true, &ColumnTitle::known);
  if (sample.columns() != 2 || !(has_id || is_untitled) || data.overlap(0, 1)) return false;
  if (!layout || (layout->kind == TableLayout::Kind::codes)) return true;
  return layout->kind == TableLayout::Kind::pairs &&
         ((data[0].whole && !data[1].numbers) ||
          (has_id && header.words[1].role == Role::none && !header.words[1].is_id()));
}

std::optional<LabelColumns> find_label_columns(const io::TableHead& sample,
                                               const HierarchyBuilder& known) {
  const NodeNames& nodes = known.names();
  const Header titled = detect_header(sample, {});
  const ColumnStats data(sample, titled.skip);
  LabelColumns out;
  out.skip = titled.skip;
  out.titles = titled.titles;

  // The ids are in a column that names nodes in most rows, and is titled so if any is.
  const bool has_id_title = std::ranges::any_of(titled.words, &ColumnTitle::is_id);
  std::vector<std::size_t> ids;
  int best = 0, texts = 0;
  for (std::size_t c = 0; c < sample.columns(); ++c) {
    if (has_id_title && !titled.words[c].is_id()) continue;
    const auto is_known = [&](std::size_t r) { return find_node(nodes, data.value(r, c)) >= 0; };
    if (2 * data.count_rows(is_known) >= std::max<std::size_t>(data.rows(), 1)) ids.push_back(c);
  }
  if (ids.empty()) {
    sample.refuse_file("a table that names neither parents nor nodes of the other tables",
                       "tables of one hierarchy, or the one that holds it alone");
  }
  out.id = ids[0];

  // The labels are in the text column whose title most suggests names.
  for (std::size_t c = 0; c < sample.columns(); ++c) {
    if (c == out.id || data[c].filled == 0 || data[c].numbers || data[c].signs) continue;
    const ColumnTitle word = parse_title(titled.title(c));
    const LabelKind naming = classify_title(word.word);
    const int fit = 1 + (word.kind == NameKind::label || naming == LabelKind::further ? 2 : 0) +
                    (word.is_name() ? 1 : 0);
    ++texts;
    if (fit <= best) continue;
    best = fit;
    out.label = c;
    out.naming = naming;
  }
  if (ids.size() > 1 && has_id_title && best > 0)
    out.id = choose_ids(sample, titled, data, ids, out.label);

  // Leave out texts that are probably something else, and refuse labels that conflict.
  const ColumnStats::Column& label = data[out.label];
  const bool one_each = data.is_key(out.id) && label.distinct == label.filled;
  const bool other = best == 1 && texts > 1 && !one_each;
  const bool has_names = out.naming == LabelKind::text && have_labels(data, out.id, nodes);
  if (best == 0 || other || has_names) return {};
  if (out.naming != LabelKind::further) {
    out.renames_nodes = reject_conflicting_labels(sample, data, out, nodes);
  }
  out.repeats_ids = !data.is_key(out.id);
  out.text = text("label ", titled.describe(out.label), " by ", titled.describe(out.id));
  return out;
}

std::int64_t read_labels(io::Table& table, const LabelColumns& columns, HierarchyBuilder& to) {
  NodeNames& nodes = to.names();
  constexpr std::string_view kLabel = "scientific name";
  const NameTable shared = find_shared_ids(nodes);
  CellNames names;
  std::int64_t unknown_ids = 0;
  for (std::size_t i = 0; table.next(); ++i) {
    if (i < columns.skip) continue;
    const std::string_view id = names(table, columns.id);
    const std::string_view label =
        table.missing(columns.label) ? std::string_view{} : stripped(table.text(columns.label));
    if (id.empty() || label.empty()) continue;
    if (shared.find(id) >= 0) {
      table.refuse(Errc::invalid_value, text("the id '", shown(id), "', which several nodes have"),
                   "ids that tell the nodes of all files apart", columns.id);
    }
    std::int32_t node = find_node(nodes, id);
    if (node < 0 && columns.naming != LabelKind::further && !columns.kind &&
        !io::repeats_header(table, columns.titles)) {
      to.root(node = to.node(id));
    }
    if (node >= 0) nodes.set_has_id(node, true);
    if (node < 0) {
      ++unknown_ids;
    } else if (label == nodes.names()[at(node)]) {
      continue;
    } else if (!columns.kind || stripped(table.text(*columns.kind)) == kLabel) {
      nodes.set_label(node, label);
    } else {
      nodes.add_alias(node, label);
    }
  }
  return unknown_ids;
}

}  // namespace spiraltorch::read
