#include <algorithm>
#include <array>
#include <utility>

#include "base/shown.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/layout_rules.hpp"
#include "hierarchy/readers.hpp"
#include "io/word_list.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

// Builds the layout that the options `layout` and `columns` specify, and applies the column roles
// that other options give.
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
  out.weight = optional_column(c, 3);
  out.direction_stated = e.states(c[0], Role::child) || e.states(c[2], Role::parent);
  choose_relations(e, out);
  return out;
}

// Finds triples by their titles, if these have another order than child, relation and parent.
Match find_triples(const Evidence& e) try {
  const Match out = e.usable.size() > 2 && !e.options.reverse ? match_parent_columns(e) : Match();
  if (!out || !out->relation) return {};
  return out->relation != e.usable[1] || e.states(e.usable[0], Role::parent) ? out : Match();
} catch (const FormatError&) {
  return {};  // the titles do not decide, so the order does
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
    {"triples", "child, relation, parent and optionally weight", 3, 4, given_triples, find_triples},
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
       text("unknown layout '", shown(name), "': choose one of ", names,
            ". Several files may also be file_levels or file_trees"));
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

Columns find_given_columns(const Evidence& e, const char* option,
                           const std::vector<ReadOptions::Column>& given) {
  Columns out;
  for (const auto& one : given) out.push_back(find_given_column(e, option, one));
  return out;
}

// Chooses a layout for columns given without one: child, parent and optionally a weight. They are
// levels if the third column is not numeric, or if there are more than three.
std::string_view default_layout(const Evidence& e, const ReadOptions& options, const Columns& c) {
  if (!options.parents.empty()) return "edges";
  const bool is_third_text = c.size() == 3 && e[c[2]].filled > 0 && !e[c[2]].numbers;
  const auto refers = [&](std::size_t p) { return e.found(p, c[0]) >= 0.5; };
  if (c.size() == 3 && (is_third_text || e.states(c[2], Role::parent)) && !options.reverse &&
      options.level_labels.empty() && e.is_key(c[0]) && refers(c[1]) && refers(c[2])) {
    const std::string option = parents_option(e, c[0], {c[1], c[2]});
    if (is_third_text) {
      refuse_ambiguous(
          e, text("a third column, ", e.describe(c[2]), ", of further parents or of a level"),
          option + " for the first, layout='levels' for the second");
    }
    warn_data(text("[", e.sample.op(), "] the third column, ", e.describe(c[2]),
                   ", is read as weights, "
                   "although its values name nodes. Pass ",
                   option, " for further parents, or layout='edges' for weights"));
  }
  if (is_third_text && e.states(c[1], Role::parent) && e.found(c[1], c[0]) >= 0.5) {
    ReadOptions meant{.columns = {e.column(c[0]), e.column(c[1])}, .label = {e.column(c[2])}};
    refuse_ambiguous(e, text("a third column, ", e.describe(c[2]), ", of labels or of a level"),
                     pasteable(meant) + " for the first, layout='levels' for the second");
  }
  return c.size() > 3 || is_third_text || !options.level_labels.empty() ? "levels" : "edges";
}

// Puts the first of the option `parents` among the columns, where the layout expects the parent.
void insert_parent(const Evidence& e, const ReadOptions& options, std::string_view layout,
                   const Columns& parents, Columns& columns) {
  if (!io::is_listed("edges triples", layout)) {
    e.sample.fail_file(text("parents has no meaning for the layout '", layout, "'"));
  }
  if (columns.empty() && options.id) columns = {find_given_column(e, "id", *options.id)};
  if (columns.empty()) {  // the first column is a candidate even if it resembles a row index
    const std::vector<Link> links = rank_links(e, parents);
    const std::size_t best = links.empty() ? 0 : links[0].child;
    columns = {e.found(parents[0], 0) > e.found(parents[0], best) ? 0 : best};
  }
  const auto position = std::min<std::ptrdiff_t>(layout == "edges" ? 1 : 2, std::ssize(columns));
  columns.insert(columns.begin() + position, parents[0]);
}

void check_columns(const Evidence& e, const NamedLayout& named, Columns columns,
                   const Columns& parents) {
  const std::size_t count = columns.size();
  if (!parents.empty()) columns.insert(columns.end(), parents.begin() + 1, parents.end());
  std::ranges::sort(columns);
  if (count < named.fewest || count > named.most ||
      std::ranges::adjacent_find(columns) != columns.end()) {
    e.sample.refuse_file(text("columns: ", columns.size(), " of them"),
                         text("different ones for the layout '", named.name, "': ", named.columns,
                              parents.empty() ? "" : "; those in parents are left out of columns"));
  }
}

// Enables root markers such as 0, as for a detected layout. They stay disabled in a list of
// numbered edges, in which 0 is a node. Such a list has only a weight or a relation beside the
// edges, or it has no labels and its child column has no title, or one such as "source".
void mark_given_records(const Evidence& e, TableLayout& layout) {
  const bool has_only_edges = e.sample.columns() == 3 && (layout.weight || layout.relation ||
                                                          (e.titles.empty() && e[2].numbers));
  const Role role = e.words[layout.child].role;
  const bool is_end = e.titles.empty() || role == Role::child || role == Role::parent;
  const bool is_list =
      layout.parents.size() == 1 && (has_only_edges || (is_end && !e.find_label(layout.child)));
  if (is_list && e[layout.child].whole && !e.words[layout.child].is_id() &&
      e.count(layout.parents[0], "NA") == 0) {
    return;
  }

  // A weight column is no evidence of one record per node, even if it is not read.
  TableLayout whole = layout;
  for (std::size_t c = 0; c < e.words.size() && e.count(layout.parents[0], "NA") == 0; ++c) {
    if (e.words[c].role == Role::weight && e[c].numbers) whole.weight = c;
  }
  mark_records(e, whole, false);
  layout.own_records = whole.own_records;
  layout.among_records = false;  // the names of parents stay as they are written
}

// The layout of a table that `Hierarchy::write` made, if the options name all its roles.
Match find_written_table(const Evidence& e, const ReadOptions& options, const NamedLayout& named,
                         const Columns& columns) {
  Match out = options.id ? match_node_table(e) : Match();
  if (!out || options.label.empty() == out->label.has_value()) return {};
  const auto [name, own] = name_layout(*out);
  return name == named.name && own == columns ? out : Match();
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

// Finds the columns that may hold a record's child when its cell in the child column is empty.
// These are columns titled as children, and unused columns (other than remarks) that are filled
// only in such records.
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
  Columns columns = find_given_columns(e, "columns", options.columns);
  const Columns parents = find_given_columns(e, "parents", options.parents);
  const NamedLayout& named =
      find_named_layout(e, options.layout ? *options.layout : default_layout(e, options, columns));
  if (options.reverse && !io::is_listed("edges levels triples", named.name)) {
    e.sample.fail_file(text("reverse has no meaning for the layout '", named.name, "'"));
  }
  if (!parents.empty()) insert_parent(e, options, named.name, parents, columns);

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
    const bool has_fourth = named.name == "triples" && columns.size() == named.most;
    if (has_fourth && !e.any_value(columns.back(), is_number)) columns.pop_back();  // no weights
  }

  // Make the layout.
  check_columns(e, named, columns, parents);
  if (options.reverse) {  // a weight stays last
    std::reverse(columns.begin(), named.name == "edges" ? columns.begin() + 2 : columns.end());
  }
  const Match written = find_written_table(e, options, named, columns);
  TableLayout out = written ? *written : named.make(e, columns);
  out.given = true;
  const auto is_short = [&](std::size_t r) {
    return e.sample.cell(r, e.sample.columns() - 1).kind == io::Cell::Kind::absent;
  };
  out.is_closed = options.layout != "levels" && !e.any_row(is_short);  // lineages differ in length
  out.is_lenient = !parents.empty();
  if (parents.size() > 1) {
    if (out.has_children) out = {.child = columns[0], .given = true, .is_lenient = true};
    out.parents = parents;
  }
  if (io::is_listed("edges triples", named.name) && !out.has_children) mark_given_records(e, out);

  // Add the roles that other options give.
  add_level_labels(e, options, out);
  if (options.layout == "levels" && !written) {
    out.padded = is_padded(e, out.levels);
    add_record_ids(e, out);
  }
  apply_roles(e, options, out);
  if (out.is_lenient) add_iris_as_aliases(e, out);
  return out;
}

void apply_id(const Evidence& e, std::size_t id, bool no_label, TableLayout& layout) {
  if (layout.kind != LayoutKind::pairs) {
    layout.id = id;
    layout.alias.reset();
    return;
  }
  if (const std::size_t name = std::exchange(layout.child, id); name != id) {
    const bool is_alias = layout.label || no_label;
    if (layout.label != name) (is_alias ? layout.alias : layout.label) = name;
    layout.parent_label.reset();
    layout.by_label = true;
  }
  mark_records(e, layout, true);
}

void apply_roles(const Evidence& e, const ReadOptions& options, TableLayout& layout) {
  if (layout.skip == 0) {  // otherwise the rule has already found a header
    layout.skip = e.skip;
    layout.titles = e.titles;
  }
  layout.given_relations = options.relations;
  layout.synonyms = options.synonyms;
  layout.restarts_numbers = restarts_numbers(e, layout.levels);
  if (!layout.is_verbatim) layout.missing_level = find_missing_level(e, layout);
  const std::array without_ids{LayoutKind::children, LayoutKind::lines, LayoutKind::codes};
  if (options.id && std::ranges::count(without_ids, layout.kind) > 0) {
    e.sample.fail_file("id has no meaning for a table that is read as " + layout.text());
  }
  const Columns labels = find_given_columns(e, "label", options.label);
  if (options.no_label || !labels.empty()) {
    if (options.no_label || layout.label != labels[0]) layout.parent_label.reset();
    layout.label = optional_column(labels, 0);
    if (labels.size() > 1) layout.more_labels.assign(labels.begin() + 1, labels.end());
  }
  if (options.no_label && options.level_labels.empty()) {
    for (TableLayout::Level& level : layout.levels) level.label.reset();
  }
  if (options.id) {
    const std::size_t id = find_given_column(e, "id", *options.id);
    apply_id(e, id, options.no_label && layout.is_lenient, layout);
  }
  if (options.definition) {
    layout.given_definition = find_given_column(e, "definition", *options.definition);
  }
  find_concept_columns(options, layout);
  layout.other_children = find_other_children(e, layout);
}

}  // namespace spiraltorch::read
