
#include <algorithm>
#include <array>
#include <utility>

#include "base/shown.hpp"
#include "hierarchy/read/layout_rules.hpp"
#include "hierarchy/readers.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::read {
namespace {

// Wraps a rule that uses no titles, and sets `by_values` if there are more than two usable columns.
template <Rule* kRule>
Match by_values(const Evidence& e) {
  Match out = kRule(e);
  if (out) out->by_values = e.usable.size() > 2;
  return out;
}

// The first rule that returns a layout decides. Rules after `reject_one_column` can rely on two
// usable columns, and the last one returns a layout or throws.
constexpr auto kLayoutRules = std::to_array<Rule*>({
    match_node_table,    // id, level_1, level_2, depth, is_leaf
    match_parent_paths,  // Spades, Garden/Tools
    match_paths,         // Garden > Tools > Spades, 12
    reject_non_tabular,  // nested JSON, Newick, "animal: mammal bird"
    // Rules that use the titles.
    match_closure,           // ancestor, descendant, depth
    match_children_column,   // id, name, children
    match_untitled_parents,  // unit, manager, higher unit
    match_generations,       // grandparent, parent, child
    match_parent_columns,    // id, name, parent_id
    match_depth_column,      // level, part, description
    match_stairs,            // A,,,Gardens / ,01,,Flowers
    match_level_columns,     // country, region, city
    match_codes,             // 1, Farming / 11, Crops
    match_assemblies,        // component, assembly, quantity
    match_one_level,         // name, category
    // Rules that use the values.
    match_indented_cells,                // Assets, 100 / ··Cash, 40
    reject_one_column,                   // dog
    match_numbered_levels,               // Kategorie1, Kategorie2
    match_indented_levels,               // animal,, / ,mammal, / ,,dog
    match_triples,                       // dog, is a, mammal
    match_line_numbers,                  // animal, -1 / mammal, 0
    by_values<match_adjacency_lists>,    // mammal, dog, cat
    by_values<match_padded_levels>,      // Animalia, Chordata, Chordata
    by_values<match_foreign_key>,        // 2, mammal, 1 / 3, dog, 2
    by_values<match_nested_levels>,      // animal, mammal, dog
    reject_leader,                       // store, manager
    by_values<match_first_two_columns>,  // dog, mammal
});

// Applies `reverse` in the sense that the parent columns come first.
void put_parents_first(TableLayout& layout) {
  if (layout.kind == TableLayout::Kind::pairs && layout.child < layout.parents[0]) {
    std::swap(layout.child, layout.parents[0]);
    std::swap(layout.label, layout.parent_label);
  }
  std::ranges::sort(layout.levels, {}, &TableLayout::Level::id);
}

TableLayout match_rules(const Evidence& e) {
  Match match;
  for (Rule* rule : kLayoutRules) {
    if (!match) match = rule(e);
  }
  TableLayout out = std::move(match).value();
  complete_layout(e, out);
  if (const std::string fault = find_type_fault(e, out); !fault.empty())
    refuse_table(e, ": " + fault);
  apply_roles(e, e.options, out);
  if (e.view.hidden.empty()) check_values(e, out);
  return out;
}

}  // namespace

void complete_layout(const Evidence& e, TableLayout& layout) {
  if (layout.is_verbatim) return;
  if (e.options.reverse) put_parents_first(layout);
  if (layout.kind != TableLayout::Kind::levels || layout.label) return;
  complete_levels(e, layout);
  const std::size_t next = layout.levels.back().id + 1;  // the rule took it for no level
  layout.is_closed = layout.has_further_levels() && next < e.sample.columns() && e.is_filled(next);
}

TableLayout detect_layout(const Evidence& e) {
  const ReadOptions& options = e.options;
  const bool is_given = options.layout || names_columns(options);
  TableLayout out = is_given ? given_layout(e, options) : match_rules(e);
  if (!options.relations.empty() && !out.relation) {
    e.sample.fail_file(text("the relation '", shown(options.relations[0]),
                            "' cannot be selected: no column that is read names relations"));
  }
  return out;
}

TableLayout detect_layout(io::TableHead& sample, const ReadOptions& options) {
  return detect_layout(Evidence(sample, options));
}

Match layout_if_any(io::TableHead& sample, const ReadOptions& options, const TableView& view) try {
  return detect_layout(Evidence(sample, options, view));
} catch (const FormatError&) {
  return {};
}

TableLayout detect_titles(const io::TableHead& sample, const std::optional<bool>& header) {
  Header found = detect_header(sample, {.header = header});
  return {.skip = found.skip, .titles = std::move(found.titles)};
}

}  // namespace spiraltorch::read
