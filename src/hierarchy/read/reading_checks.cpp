// The checks of a table that was read with a detected layout. They change no reading, but refuse
// one that is likely to be wrong.
#include <algorithm>

#include "base/shown.hpp"
#include "base/strings.hpp"
#include "hierarchy/read/normalize_nodes.hpp"
#include "hierarchy/read/reading_search.hpp"
#include "hierarchy/readers.hpp"

namespace spiraltorch::read {
namespace {

// Describes records whose only names are in columns that were not read.
std::string find_skipped_rows(const Evidence& e, const TableLayout& layout) {
  if (layout.unused(e.sample.columns()).empty()) return {};
  std::size_t skipped = 0;
  std::optional<std::size_t> example;
  for (std::size_t r = layout.skip - std::min(layout.skip, e.skip); r < e.rows(); ++r) {
    const Columns filled = e.select_columns([&](std::size_t c) { return !e.value(r, c).empty(); });
    const auto name =
        std::ranges::find_if(filled, [&](std::size_t c) { return has_letter(e.value(r, c)); });
    if (name == filled.end() || std::ranges::any_of(filled, [&](auto c) { return layout.uses(c); }))
      continue;
    ++skipped;
    example = example.value_or(*name);
  }
  if (skipped < 2 || 20 * skipped < e.rows()) return {};
  return text(
      skipped, " of the first ", e.rows(),
      " rows would be skipped, since their names are in columns that are not read, such as ",
      layout.header().describe(*example), ". To include it, add it to the columns");
}

// Describes rows that name no node, such as a continuation row, or a new concept without an id.
std::string find_rows_without_id(const Evidence& e, const TableLayout& layout) {
  if (layout.kind != TableLayout::Kind::pairs || layout.concept_columns.empty()) return {};
  const std::size_t count = e.count_rows([&](std::size_t r) {
    const auto is_filled = [&](const ConceptColumn& c) { return !e.value(r, c.column).empty(); };
    const bool has_label = layout.label && !e.value(r, *layout.label).empty();
    return e.value(r, layout.child).empty() &&
           (has_label || std::ranges::any_of(layout.concept_columns, is_filled));
  });
  if (count == 0) return {};
  return text(count, " of the first ", e.rows(), " rows have texts but would be skipped: fill in ",
              e.describe(layout.child));
}

// Describes a column in which a quarter of the cells extend another, if the edges ignore that.
std::string find_unsplit_paths(const Evidence& e, const TableLayout& layout,
                               const HierarchyBuilder& result) {
  const NodeNames& names = result.names();
  const bool has_flat_paths = layout.kind == TableLayout::Kind::paths && shape_of(result).is_flat();
  for (const std::size_t c : e.compared()) {
    const bool has_nodes = layout.kind == TableLayout::Kind::pairs &&
                           (c == layout.child || contains(layout.parents, c));
    if (!has_nodes && !(has_flat_paths && !layout.uses(c))) continue;
    const auto steps = e.map_extensions(c);
    const auto is_step = [&](const Edge& edge) {
      const auto step = steps.find(names[layout.is_turned ? edge.parent : edge.child]);
      return step != steps.end() &&
             step->second == names[layout.is_turned ? edge.child : edge.parent];
    };
    const auto extends = [&](std::size_t r) { return steps.contains(e.value(r, c)); };
    if (steps.empty() || 4 * e.count_rows(extends) < e[c].filled ||
        std::ranges::any_of(result.edges(), is_step)) {
      continue;
    }
    const auto [path, start] = *std::ranges::min_element(steps);
    return text(e.describe(c), " may hold paths, but '", shown(path), "' would not be below '",
                shown(start), "'");
  }
  return {};
}

// Describes codes such as 1.1 and 1.10, which may be parent and child, or siblings. It is only a
// warning if they have fixed places, as in a classification.
std::string find_cut_numbers(const Evidence& e, const TableLayout& layout,
                             HierarchyBuilder& result) {
  const CodeTree tree =
      layout.kind == TableLayout::Kind::codes ? code_tree_of(e, layout.child) : CodeTree{};
  if (tree.cut_code.empty()) return {};
  const std::string pair = text("'", shown(tree.cut_code), "' ", tree.is_cut ? "is read" : "may be",
                                " below '", shown(tree.cut_parent), "'");
  if (!tree.is_cut) return pair + ". If it is, put a point between all levels of the codes";
  result.add_warning(pair, ". If they are siblings, write their numbers with one width");
  return {};
}

// Warns of lists with an unexpected separator, which would silently become one synonym.
void warn_of_unsplit_lists(const Evidence& e, const TableLayout& layout, HierarchyBuilder& result) {
  for (const ConceptColumn& column : layout.concept_columns) {
    if (column.property->role != TextRole::alternative || column.separator != '|') continue;
    const auto cells_with = [&](char sign) {
      return e.count_rows([&](std::size_t r) {
        return e.value(r, column.column).find(sign) != std::string_view::npos;
      });
    };
    if (cells_with('|') > 0 || 4 * cells_with(';') <= e[column.column].filled) continue;
    result.add_warning(
        "each cell of ", e.describe(column.column),
        " is read as one name. If ';' separates names, add (separator=\";\") to the title");
  }
}

// The options that confirm a detected reading. The report has none unless they repeat it exactly.
ReadOptions confirming(const Evidence& e, const TableLayout& layout, HierarchyBuilder& result) {
  const ReadOptions& own = result.report().options;
  return own.layout || names_columns(own) ? own : spell_out(e, layout);
}

}  // namespace

void check_parents(const Evidence& e, const TableLayout& layout, HierarchyBuilder& result,
                   ListedRoots* later) {
  // Founders need no row in a pedigree, and rows of other relations are skipped.
  const bool expects_rows = layout.kind == TableLayout::Kind::pairs && layout.parents.size() == 1 &&
                            !layout.given && !layout.has_children && !layout.is_turned &&
                            !layout.is_closure && !layout.relation;
  const Columns ids = find_id_columns(e, layout.child);
  const bool has_names = !layout.label && !e.words[layout.child].is_id() && !e[layout.child].whole;
  const RowlessParents rules{
      .may_be_names = !expects_rows || (e.states(layout.parents[0], Role::parent) &&
                                        !layout.has_statements() && (has_names || layout.by_label)),
      .may_be_ids = !ids.empty() || io::find_title(layout.titles, "id"),
      .among_records = layout.among_records};
  if (later != nullptr) {
    for (const std::int32_t root : result.trace().roots) later->names.insert(result.names()[root]);
    later->has_parents_by_name |= rules.may_be_names;
    return;
  }

  const std::string cause = expects_rows ? find_false_root(result, rules) : "";
  if (cause.empty()) return;
  std::vector<PlausibleReading> readings{
      {"read such parents as further roots", confirming(e, layout, result)}};
  const std::size_t name = layout.label.value_or(layout.child),
                    id = layout.label || ids.empty() ? layout.child : ids[0];
  const auto has_label_as_parent = [&names = result.names()](const Edge& edge) {
    return names.others().find(names[edge.parent]) >= 0;
  };
  if (!layout.by_label && name != id && std::ranges::any_of(result.edges(), has_label_as_parent)) {
    ReadOptions both = layout.header().options_for({name, layout.parents[0]});
    both.id = layout.header().column(id);
    readings.push_back({"look them up among both ids and labels", both});
  }
  refuse_detected(e, cause, readings);
}

void check_reading(const Evidence& e, const TableLayout& layout, HierarchyBuilder& result) {
  // Search for other readings that explain more of the table, and for other doubts.
  const ReadOptions own = confirming(e, layout, result);
  ReadingSearch search{e, &layout, &result};
  const bool has_rival = offer_rival(search);
  offer_omitted_columns(search);
  std::string cause = search.is_grave ? join(search.advice, ". Also, ") : "";
  if (search.advice.empty()) cause = find_skipped_rows(e, layout);
  if (cause.empty()) cause = find_rows_without_id(e, layout);
  if (cause.empty()) cause = find_unsplit_paths(e, layout, result);
  if (cause.empty()) cause = find_cut_numbers(e, layout, result);
  if (cause.empty() && layout.by_position) cause = find_unrelated_columns(result);
  if (!cause.empty()) refuse_detected(e, cause, {{"read it as detected", own}});

  const bool has_lines =
      layout.kind == TableLayout::Kind::paths ||
      (layout.kind == TableLayout::Kind::codes && !has_digit(result.names()[0])) ||
      (layout.kind == TableLayout::Kind::depth && !layout.depth);
  if (has_lines && layout.titles.empty() && !layout.alias && !e.options.header)
    cause = find_stray_root(result);
  if (!cause.empty()) {
    refuse_readings(e.sample, cause,
                    {{"skip it", {.header = true}}, {"read it as a node", {.header = false}}});
  }

  for (const std::string& advice : search.advice) result.add_warning(advice);
  if (layout.by_values && !has_rival) {
    const bool is_link = layout.kind == TableLayout::Kind::pairs && layout.parents.size() == 1;
    result.add_warning(
        "no column name says which columns hold the hierarchy, so they were chosen by their "
        "values alone: check the result, and confirm it with ",
        python_arguments(own),
        is_link ? advise_further_parents(e, {layout.child, layout.parents[0]}) : "");
  }
  warn_of_unsplit_lists(e, layout, result);

  // Warn if the edges form a transitive closure. With one record per node, require several cases.
  if (layout.kind != TableLayout::Kind::pairs || layout.is_closure) return;
  if (!is_transitive_closure(result, e.is_key(layout.child) ? 3 : 1)) return;
  const Header header = layout.header();
  const ReadOptions options{
      .columns = {header.column(layout.child), header.column(layout.parents[0])},
      .layout = "closure"};
  result.add_warning(
      "the edges are a transitive closure, so every ancestor became a parent. For the direct "
      "edges, pass ",
      python_arguments(options));
}

}  // namespace spiraltorch::read
