#include "hierarchy/read/layout_detector.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "base/shown.hpp"
#include "hierarchy/read/layout_rules.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::read {
namespace {

// The first rule that returns a layout decides. Rules after `reject_one_column` can rely on two
// usable columns, and the last one returns a layout or throws.
constexpr auto kLayoutRules = std::to_array<Rule*>({
    match_given_layout,  // layout="codes", columns=("id", "up")
    reject_non_tabular,  // nested JSON, Newick, "animal: mammal bird"
    // By the titles.
    match_untitled_parents,  // unit, manager, higher unit
    match_generations,       // grandparent, parent, child
    match_parent_columns,    // id, name, parent_id
    match_depth_column,      // level, part, description
    match_stairs,            // A,,,Gardens / ,01,,Flowers
    match_level_columns,     // country, region, city
    match_codes,             // 1, Farming / 11, Crops
    match_assemblies,        // component, assembly, quantity
    match_one_level,         // name, category
    // By the values.
    match_indented_cells,     // Assets, 100 / ··Cash, 40
    reject_one_column,        // dog
    match_indented_levels,    // animal,, / ,mammal, / ,,dog
    match_triples,            // dog, is a, mammal
    match_line_numbers,       // animal, -1 / mammal, 0
    match_adjacency_lists,    // mammal, dog, cat
    match_padded_levels,      // Animalia, Chordata, Chordata
    match_foreign_key,        // 2, mammal, 1 / 3, dog, 2
    match_nested_levels,      // animal, mammal, dog
    match_level_chain,        // GICS Sector, GICS Sub-Industry, Security
    reject_one_record,        // a, b, c
    reject_leader,            // store, manager
    match_first_two_columns,  // dog, mammal
});

// `reverse` says that parents come first.
void put_parents_first(TableLayout& layout) {
  if (layout.kind == TableLayout::Kind::pairs && layout.child < layout.parents[0]) {
    std::swap(layout.child, layout.parents[0]);
    std::swap(layout.label, layout.parent_label);
  }
  std::ranges::sort(layout.levels, {}, &TableLayout::Level::id);
}

}  // namespace

TableLayout detect_layout(const io::TableHead& sample, const ReadOptions& options) {
  const Evidence evidence(sample, options);
  Match match;
  for (Rule* rule : kLayoutRules) {
    if (!match) match = rule(evidence);
  }
  TableLayout out = std::move(match).value();
  if (options.reverse && !out.given) put_parents_first(out);
  if (!out.levels.empty() && !out.given && !out.label) complete_levels(evidence, out);
  if (!options.relations.empty() && !out.relation) {
    sample.fail_file(text("the relation '", shown(options.relations[0]),
                          "' cannot be selected: no column that is read names relations"));
  }
  out.given_relations = options.relations;
  if (out.skip == 0) {  // else the rule has found a header
    out.skip = evidence.skip;
    out.titles = evidence.titles;
  }
  return out;
}

TableLayout detect_titles(const io::TableHead& sample, const std::optional<bool>& header) {
  Header found = detect_header(sample, {.header = header});
  return {.skip = found.skip, .titles = std::move(found.titles)};
}

}  // namespace spiraltorch::read
