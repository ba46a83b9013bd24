#include "hierarchy/read/node_labels.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "base/index.hpp"
#include "base/shown.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/column_roles.hpp"
#include "hierarchy/read/column_stats.hpp"
#include "hierarchy/read/header.hpp"
#include "hierarchy/read/layout_rules.hpp"
#include "hierarchy/read/table_layout.hpp"
#include "spiraltorch/base/format_error.hpp"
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
                     text("tables of one hierarchy (a column called 'synonym' holds further "
                          "names), or the one that holds it alone",
                          kJoinAdvice));
}

// Returns the largest number of different names that one id gets.
std::size_t most_names(const ColumnStats& data, std::size_t id, std::size_t label) {
  std::map<std::string_view, std::set<std::string_view>> names;
  std::size_t most = 0;
  for (std::size_t r = 0; r < data.rows(); ++r) {
    auto& own = names[data.value(r, id)];
    own.insert(data.value(r, label));
    most = std::max(most, own.size());
  }
  return most;
}

// Whether, in every row, the node of column `lower` is at or below that of column `upper`.
bool holds_descendants(const ColumnStats& data, std::size_t lower, std::size_t upper,
                       const HierarchyBuilder& known) {
  std::vector<std::vector<std::int32_t>> parents(at(known.names().size()));
  for (const Edge& e : known.edges()) parents[at(e.child)].push_back(e.parent);
  return !data.any_row([&](std::size_t r) {
    const std::int32_t node = find_node(known.names(), data.value(r, lower));
    const std::int32_t top = find_node(known.names(), data.value(r, upper));
    if (node < 0 || top < 0) return false;
    std::set<std::int32_t> above{node};
    for (std::vector<std::int32_t> waiting{node}; !waiting.empty();) {
      const std::int32_t next = waiting.back();
      waiting.pop_back();
      for (const std::int32_t parent : parents[at(next)]) {
        if (above.insert(parent).second) waiting.push_back(parent);
      }
    }
    return !above.contains(top);
  });
}

}  // namespace

bool holds_only_labels(io::TableHead& sample, const ReadOptions& options) {
  // A table with a parent title holds edges.
  std::vector<ColumnTitle> words;
  for (const std::string& title : detect_header(sample, {.header = options.header}).titles)
    words.push_back(parse_title(title));
  const auto has = [&](auto wanted, auto field) {
    return std::ranges::count(words, wanted, field) > 0;
  };
  const bool child = has(Role::child, &ColumnTitle::role),
             parent = has(Role::parent, &ColumnTitle::role);
  for (const ColumnTitle& word : words) {
    if (word.role == Role::parent && (child || !word.is_edge_end)) return false;
  }

  // The titles of a label table are an id and a name, and no parent.
  const bool named = !child && !parent && !has(Role::relation, &ColumnTitle::role) &&
                     has(NameKind::id, &ColumnTitle::kind) &&
                     has(NameKind::label, &ColumnTitle::kind);

  // A table without any layout holds labels.
  TableLayout layout;
  try {
    ReadOptions open = options;
    if (named) open = {.header = options.header};  // The given columns refer to the other table.
    layout = detect_layout(sample, open);
  } catch (const FormatError&) {
    return true;
  }
  if (layout.kind != TableLayout::Kind::pairs) return named;

  // Two columns hold edges if parents are among the children, and labels if the first holds ids and
  // the second does not.
  const ColumnStats data(sample, layout.skip);
  const std::size_t low = layout.child, high = layout.parents[0];
  if (data.found(high, low) > 0) return false;
  if (named || (data[low].whole && !data[high].numbers)) return true;
  if (std::max(low, high) >= layout.titles.size()) return false;
  return parse_title(layout.titles[low]).is_id() &&
         parse_title(layout.titles[high]).role == Role::none;
}

std::optional<LabelColumns> find_label_columns(const io::TableHead& sample,
                                               const HierarchyBuilder& known) {
  const NodeNames& nodes = known.names();
  const Header titled = detect_header(sample, {});
  const ColumnStats data(sample, titled.skip);
  LabelColumns out;
  out.skip = titled.skip;

  // The ids are in the column that names the most nodes.
  std::vector<std::size_t> matches(sample.columns());
  std::size_t most = 0;
  int best = 0, texts = 0;
  for (std::size_t c = 0; c < sample.columns(); ++c) {
    matches[c] =
        data.count_rows([&](std::size_t r) { return find_node(nodes, data.value(r, c)) >= 0; });
    if (matches[c] > most) out.id = c;
    most = std::max(most, matches[c]);
  }
  if (2 * most < data.rows() || most == 0) {
    sample.refuse_file("a table that names neither parents nor nodes of the other tables",
                       "tables of one hierarchy: give the one that holds it alone");
  }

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

  // In a tie, the names belong to the descendants if their ancestors would get more of them.
  for (std::size_t c = out.id + 1; c < sample.columns() && best > 0; ++c) {
    if (matches[c] < most || c == out.label) continue;
    const bool has_fewer_names =
        most_names(data, c, out.label) < most_names(data, out.id, out.label);
    if (has_fewer_names && holds_descendants(data, c, out.id, known)) out.id = c;
  }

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

std::int64_t read_labels(io::Table& table, const LabelColumns& columns, NodeNames& nodes) {
  constexpr std::string_view kLabel = "scientific name";
  CellNames names;
  std::int64_t unknown_ids = 0;
  for (std::size_t i = 0; table.next(); ++i) {
    if (i < columns.skip) continue;
    const std::string_view id = names(table, columns.id);
    const std::string_view label =
        table.missing(columns.label) ? std::string_view{} : stripped(table.text(columns.label));
    if (id.empty() || label.empty()) continue;
    const std::int32_t node = find_node(nodes, id);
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
