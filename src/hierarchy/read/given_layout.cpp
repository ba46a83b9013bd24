#include <algorithm>
#include <array>
#include <utility>

#include "base/shown.hpp"
#include "hierarchy/read/layout_rules.hpp"
#include "hierarchy/readers.hpp"
#include "io/word_list.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

// The layout that the options `layout` and `columns` state, and the roles that other options name.
namespace spiraltorch::read {
namespace {

using LayoutKind = TableLayout::Kind;

constexpr std::size_t kAnyNumber = 1000;

std::optional<std::size_t> optional_column(const Columns& columns, std::size_t position) {
  return position < columns.size() ? std::optional(columns[position]) : std::nullopt;
}

TableLayout given_edges(const Evidence& e, const Columns& c) {
  if (c.size() == 2 && e.sample.columns() > 2 && lists_children(e.title(c[0])) &&
      (e.is_key(c[1]) || e[c[0]].filled < e.rows()))
    return children_layout(e, c[1], c[0]);
  TableLayout out = labelled_pair_layout(e, {c[0], c[1]});
  out.weight = optional_column(c, 2);
  return out;
}

TableLayout given_closure(const Evidence& e, const Columns& c) {
  TableLayout out = labelled_pair_layout(e, {c[0], c[1]});
  out.is_closure = true;
  out.depth = optional_column(c, 2);
  return out;
}

TableLayout given_levels(const Evidence& e, const Columns& c) {
  TableLayout out = level_layout(c);
  out.fill_down = fills_down(e, out.levels[0].id);
  return out;
}

TableLayout given_stairs(const Evidence&, const Columns& c) {
  TableLayout out = level_layout({c.begin(), c.end() - 1});
  out.label = c.back();
  out.fill_down = true;
  return out;
}

TableLayout given_triples(const Evidence& e, const Columns& c) {
  TableLayout out = given_edges(e, {c[0], c[2]});
  out.relation = c[1];
  out.direction_stated = e.states(c[0], Role::child) || e.states(c[2], Role::parent);
  choose_relations(e, out);
  return out;
}

TableLayout given_depths(const Evidence&, const Columns& c) {
  return {.kind = LayoutKind::depth, .child = c[1], .label = optional_column(c, 2), .depth = c[0]};
}

TableLayout given_parent_rows(const Evidence&, const Columns& c) {
  return {.kind = LayoutKind::lines, .child = c[0], .parents = {c[1]}};
}

template <LayoutKind kKind>
TableLayout given_nodes(const Evidence&, const Columns& c) {
  return {.kind = kKind, .child = c[0], .label = optional_column(c, 1)};
}

struct NamedLayout {
  std::string_view name;
  std::string_view columns;  ///< for messages
  std::size_t fewest, most;  ///< the number of columns that it takes
  TableLayout (*make)(const Evidence&, const Columns&);
  Rule* detect = nullptr;  ///< detects the columns; without it, the first ones are used
};

constexpr auto kNamedLayouts = std::to_array<NamedLayout>({
    {"edges", "child, parent and optionally weight", 2, 3, given_edges, match_parent_columns},
    {"levels", "one for each level", 2, kAnyNumber, given_levels, match_level_columns},
    {"paths", "path and optionally id", 0, 2, given_paths},
    {"parent_paths", "the parent's path, and the node", 2, 2, given_parent_paths,
     match_parent_paths},
    {"codes", "code and optionally label", 1, 2, given_nodes<LayoutKind::codes>, match_codes},
    {"depth", "depth, node and optionally label", 2, 3, given_depths, match_depth_column},
    {"indented", "node and optionally label", 1, 2, given_nodes<LayoutKind::depth>,
     match_indented_cells},
    {"stairs", "one for each level, then the label", 3, kAnyNumber, given_stairs, match_stairs},
    {"children", "the parent's", 1, 1, given_nodes<LayoutKind::children>},
    {"triples", "child, relation and parent", 3, 3, given_triples},
    {"parent_rows", "node and the row number of its parent", 2, 2, given_parent_rows},
    {"closure", "descendant, ancestor and optionally distance", 2, 3, given_closure, match_closure},
    {"prefixed_paths", "one for each level above the paths, then the paths", 2, kAnyNumber,
     given_prefixed_paths},
});

const NamedLayout& find_named_layout(const Evidence& e, std::string_view name) {
  std::string names;
  for (const NamedLayout& layout : kNamedLayouts) {
    if (layout.name == name) return layout;
    names += text(names.empty() ? "" : ", ", layout.name);
  }
  fail(Errc::invalid_value, e.sample.op(),
       text("unknown layout '", shown(name), "': choose one of ", names));
}

// A name that no column has exactly may be spelled differently: "parent id" finds "Parent_ID".
std::size_t find_given_column(const Evidence& e, const char* option,
                              const ReadOptions::Column& column) {
  const auto* name = std::get_if<std::string>(&column);
  if (name != nullptr && !io::has_titles(e.titles, {name, 1})) {
    const std::string word = parse_title(*name).word;
    Columns like;
    for (std::size_t c = 0; c < e.words.size() && !word.empty(); ++c) {
      if (e.words[c].word == word) like.push_back(c);
    }
    if (like.size() == 1) return like[0];
    if (like.size() > 1)
      e.sample.refuse_file(text(option, ": '", shown(*name), "', which two have"), "a number");
  }
  return e.sample.find_column(e.titles, option, column);
}

// Without a layout the columns are child, parent and perhaps a weight; or, where the third holds no
// numbers or there are more, levels.
std::string_view default_layout(const Evidence& e, const ReadOptions& options, const Columns& c) {
  const bool is_third_text = c.size() == 3 && e[c[2]].filled > 0 && !e[c[2]].numbers;
  if (is_third_text && e.states(c[1], Role::parent) && e.found(c[1], c[0]) >= 0.5) {
    ReadOptions meant{.columns = {e.column(c[0]), e.column(c[1])}, .label = {e.column(c[2])}};
    e.refuse_ambiguous(text("a third column, ", e.describe(c[2]), ", of labels or of a level"),
                       python_arguments(meant) + " for the first, layout='levels' for the second");
  }
  return c.size() > 3 || is_third_text || !options.level_labels.empty() ? "levels" : "edges";
}

void add_level_labels(const Evidence& e, const ReadOptions& options, TableLayout& layout) {
  const std::size_t levels = layout.kind == LayoutKind::levels ? layout.levels.size() : 0;
  for (std::size_t i = 0; i < options.level_labels.size(); ++i) {
    if (!options.level_labels[i]) continue;
    if (i >= levels) e.sample.fail_file("only a level can be a pair of a code and a label column");
    layout.levels[options.reverse ? levels - 1 - i : i].label =
        find_given_column(e, "columns", *options.level_labels[i]);
  }
}

// Makes a column the names of the records. Beside edges, parents may still be given by the former
// column of children.
void apply_id(const Evidence& e, std::size_t id, TableLayout& layout) {
  if (layout.kind != LayoutKind::pairs) {
    layout.id = id;
    layout.alias.reset();
    return;
  }
  if (const std::size_t name = std::exchange(layout.child, id); name != id) {
    if (layout.label != name) (layout.label ? layout.alias : layout.label) = name;
    layout.parent_label.reset();
    layout.by_label = true;
  }
  mark_records(e, layout, true);
}

// The columns that may hold the child of a record that has none in the layout's column: those with
// a child's title, and unused ones that are filled only in such records and hold no remarks.
Columns find_other_children(const Evidence& e, const TableLayout& layout) {
  if (layout.kind != LayoutKind::pairs || layout.has_children || e.titles.empty()) return {};
  return e.select_columns([&](std::size_t c) {
    if (c == layout.child || contains(layout.parents, c) || e.words[c].is_attribute) return false;
    const auto has_both = [&](std::size_t r) {
      return holds_name(e.value(r, c)) && holds_name(e.value(r, layout.child));
    };
    const bool has_remarks = io::is_listed(
        "comment comments note notes remark remarks description status", e.words[c].word);
    return e.states(c, Role::child) ||
           (!layout.uses(c) && e[c].distinct > 1 && !has_remarks && !e.any_row(has_both));
  });
}

}  // namespace

TableLayout given_layout(const Evidence& e, const ReadOptions& options) {
  // Resolve the columns and the name of the layout.
  Columns columns;
  for (const auto& one : options.columns) columns.push_back(find_given_column(e, "columns", one));
  const NamedLayout& named =
      find_named_layout(e, options.layout ? *options.layout : default_layout(e, options, columns));
  if (options.reverse && !io::is_listed("edges levels triples", named.name)) {
    e.sample.fail_file(text("reverse has no meaning for the layout '", named.name, "'"));
  }

  // Without given columns, the layout's rule detects them, or else the first ones are taken.
  if (columns.empty()) {
    Match found = io::is_listed("levels paths", named.name) ? match_node_table(e) : Match();
    if (!found && named.detect != nullptr) found = named.detect(e);
    if (found) {
      complete_layout(e, *found);
      apply_roles(e, options, *found);
      return *found;
    }
    columns = e.usable;
    const bool takes_fewest = io::is_listed("edges paths closure", named.name);
    columns.resize(std::min(columns.size(), takes_fewest ? named.fewest : named.most));
  }

  // Check that the columns differ, and that the layout takes so many.
  Columns sorted = columns;
  std::ranges::sort(sorted);
  if (columns.size() < named.fewest || columns.size() > named.most ||
      std::ranges::adjacent_find(sorted) != sorted.end()) {
    e.sample.refuse_file(text("columns: ", columns.size(), " of them"),
                         text("different ones for the layout '", named.name, "': ", named.columns));
  }

  // Make the layout, and add the roles that other options give.
  if (options.reverse) {  // a weight stays last
    std::reverse(columns.begin(), named.name == "edges" ? columns.begin() + 2 : columns.end());
  }
  TableLayout out = named.make(e, columns);
  out.given = true;
  add_level_labels(e, options, out);
  if (options.layout == "levels") {
    out.padded = is_padded(e, out.levels);
    add_record_ids(e, out);
  }
  apply_roles(e, options, out);
  return out;
}

void apply_roles(const Evidence& e, const ReadOptions& options, TableLayout& layout) {
  if (layout.skip == 0) {  // else the rule has found a header
    layout.skip = e.skip;
    layout.titles = e.titles;
  }
  layout.given_relations = options.relations;
  if (!layout.is_verbatim) layout.missing_level = find_missing_level(e, layout);
  const std::array without_ids{LayoutKind::children, LayoutKind::lines, LayoutKind::codes};
  if (options.id && std::ranges::count(without_ids, layout.kind) > 0) {
    e.sample.fail_file("id has no meaning for a table that is read as " + layout.text());
  }
  Columns labels;
  for (const auto& one : options.label) labels.push_back(find_given_column(e, "label", one));
  if (options.no_label || !labels.empty()) {
    if (layout.label != optional_column(labels, 0)) layout.parent_label.reset();
    layout.label = optional_column(labels, 0);
    if (labels.size() > 1) layout.more_labels.assign(labels.begin() + 1, labels.end());
  }
  if (options.no_label && options.level_labels.empty()) {
    for (TableLayout::Level& level : layout.levels) level.label.reset();
  }
  if (options.id) apply_id(e, find_given_column(e, "id", *options.id), layout);
  if (options.definition) {
    layout.given_definition = find_given_column(e, "definition", *options.definition);
  }
  find_concept_columns(options, layout);
  layout.other_children = find_other_children(e, layout);
}

}  // namespace spiraltorch::read
