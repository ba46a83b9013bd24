/// The rules of layout detection. A rule is a pure function of the evidence: it returns a layout,
/// returns nothing to let the next rule try, or throws a FormatError for an ambiguous table.
/// layout_detector.cpp lists the rules in their order. A new layout is one function and one row
/// there.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "hierarchy/hierarchy_builder.hpp"
#include "hierarchy/read/code_tree.hpp"
#include "hierarchy/read/evidence.hpp"
#include "hierarchy/read/table_layout.hpp"
#include "hierarchy/readers.hpp"

namespace spiraltorch::read {

using Match = std::optional<TableLayout>;
using Rule = Match(const Evidence&);

// layout_detector.cpp
/// Finds the layout that the titles and the data agree on. Throws FormatError if there is none, or
/// if two are equally good; the message then shows both and names the option that selects one.
[[nodiscard]] TableLayout detect_layout(const Evidence& e);
/// Applies `reverse` to the result of a rule, and completes its levels.
void complete_layout(const Evidence& e, TableLayout& layout);

// reverse.cpp
/// Like `detect_layout`, for the option `reverse`. The result may have `is_turned` set.
[[nodiscard]] TableLayout detect_reversed_layout(const Evidence& e);
/// Whether a detected layout already has the parent columns before the child columns.
[[nodiscard]] bool has_parents_first(const TableLayout& layout);

// given_layout.cpp
/// The layout that `options.layout` or `options.columns` states, with the other given roles.
[[nodiscard]] TableLayout given_layout(const Evidence& e, const ReadOptions& options);
/// Uses column `id` for the names of the records. In a table of edges, parents may still be given
/// by the values of the former child column, which become the labels unless `no_label` is set.
void apply_id(const Evidence& e, std::size_t id, bool no_label, TableLayout& layout);
/// Applies the options `id`, `label` and `definition`.
void apply_roles(const Evidence& e, const ReadOptions& options, TableLayout& layout);

// concept_rows.cpp
/// Finds the columns that describe concepts, such as "altLabel@fr", among those without a role.
void find_concept_columns(const ReadOptions& options, TableLayout& layout);

// closure_rows.cpp
Rule match_closure;
[[nodiscard]] std::optional<std::size_t> find_distance_column(const Evidence& e, const Link& link);

// reading_checks.cpp
/// Refuses a detected reading that omits something or has a rival, and warns of lesser doubts.
void check_reading(const Evidence& e, const TableLayout& layout, HierarchyBuilder& result);
/// Refuses parents that would wrongly become roots. If `later` is set, other tables may have their
/// rows, so it receives what the check of the joined tables needs.
void check_parents(const Evidence& e, const TableLayout& layout, HierarchyBuilder& result,
                   ListedRoots* later);

// veto.cpp
[[nodiscard]] bool holds_booleans(const Evidence& e, std::size_t column);
/// Whether a column begins at its least number, rises by one at most, and also falls.
[[nodiscard]] bool counts_like_depths(const Evidence& e, std::size_t column);
/// Refuses a layout that seems upside down, or that only the values support if they allow another.
void check_values(const Evidence& e, const TableLayout& layout);
// Each of these returns why a layout is not a hierarchy, or "" if it finds no fault.
[[nodiscard]] std::string find_type_fault(const Evidence& e, const TableLayout& layout);
[[nodiscard]] std::string find_shape_fault(const Evidence& e, const TableLayout& layout,
                                           const Hierarchy& result);

// reading_search.cpp
/// Suggests options, separated by semicolons, that work for a table whose layout was not detected.
[[nodiscard]] std::string suggest_options(const Evidence& e);
/// Throws FormatError with the suggested options. `reason` continues the message, or is empty.
[[noreturn]] void refuse_table(const Evidence& e, const std::string& reason);
/// Like `refuse_readings`, but first suggests the layouts that the values allow.
[[noreturn]] void refuse_detected(const Evidence& e, std::string cause,
                                  const std::vector<PlausibleReading>& readings);
/// The same for a table with several possible layouts. `remedy` names the options that select one.
[[noreturn]] void refuse_ambiguous(const Evidence& e, std::string_view got,
                                   std::string_view remedy);
/// Throws a FormatError that names a cycle in a layout's edges, and the options that read them.
[[noreturn]] void refuse_cycle(const Evidence& e, const TableLayout& layout,
                               const Hierarchy& edges);
/// Returns a text such as "columns=['id'], parents=['mum', 'dad']".
[[nodiscard]] std::string parents_option(const Evidence& e, std::size_t child,
                                         const Columns& parents);
/// Returns further advice if reading only this link would omit the edges of other columns, or "".
[[nodiscard]] std::string advise_further_parents(const Evidence& e, const Link& link);
/// Throws FormatError for two links that give different trees.
[[noreturn]] void refuse_links(const Evidence& e, const Link& one, const Link& other);
/// Throws FormatError for a column that may hold parents or something else.
[[noreturn]] void refuse_link(const Evidence& e, const Link& link,
                              const char* other = "numbers of its own");

// layout_options.cpp
/// The name of a layout and its columns, as `given_layout` takes them.
[[nodiscard]] std::pair<const char*, Columns> name_layout(const TableLayout& layout);
/// The given options with all roles of a layout spelled out.
[[nodiscard]] ReadOptions spell_out(const Evidence& e, const TableLayout& layout);
/// Returns the most explicit options that reproduce this layout. If `has_marks` is false, no node
/// resembles a root mark, so it does not matter whether the options remove root marks.
[[nodiscard]] ReadOptions repeating_options(const Evidence& e, const TableLayout& layout,
                                            bool has_marks = true);

// path_column.cpp
Rule match_parent_paths, match_paths;
/// Matches the layouts "levels" and "paths" of `Hierarchy::table`, by their exact titles.
Rule match_node_table;
/// The dialect of one file of an export: its own if its paths lack the separator of the whole.
[[nodiscard]] io::PathDialect dialect_of_part(const Evidence& e, const TableLayout& whole);
/// Returns the layout for a column of paths: the one in `given`, or the first with separators.
[[nodiscard]] TableLayout given_paths(const Evidence& e, const Columns& given);
[[nodiscard]] TableLayout given_prefixed_paths(const Evidence& e, const Columns& given);
[[nodiscard]] TableLayout given_parent_paths(const Evidence& e, const Columns& given);

// detect_nodes.cpp
Rule match_depth_column, match_stairs, match_codes, match_indented_cells;
[[nodiscard]] std::optional<std::size_t> find_depth_column(const Evidence& e);
[[nodiscard]] CodeTree code_tree_of(const Evidence& e, std::size_t column);
/// The column in which the most codes have a parent; with `certain`, nearly all must.
[[nodiscard]] std::optional<std::size_t> find_code_column(const Evidence& e, bool certain);

// level_records.cpp
/// Adds the records, their ids and labels, and optional levels to the levels that a rule found.
void complete_levels(const Evidence& e, TableLayout& layout);
/// If each path has one record, uses a column of ids as aliases for the paths' last nodes.
void add_record_ids(const Evidence& e, TableLayout& layout);
/// The marker, such as NA, that stands for the levels that a path lacks; empty if there is none.
[[nodiscard]] std::string find_missing_level(const Evidence& e, const TableLayout& layout);

// non_tabular.cpp
Rule reject_non_tabular;

// detect_by_names.cpp
Rule match_untitled_parents, match_parent_columns, match_children_column, match_assemblies,
    match_one_level;
/// Finds the columns with the ids of the records whose names are in column `name`.
[[nodiscard]] Columns find_id_columns(const Evidence& e, std::size_t name);
/// Adds the IRIs in a column such as "ID" as aliases of a thesaurus's concepts. The IRIs do not
/// become the node names, because stored embeddings identify the nodes by label.
void add_iris_as_aliases(const Evidence& e, TableLayout& layout);
/// Sets whether the children are records to which the parents refer. `has_ids` marks the child
/// column as a column of ids.
void mark_records(const Evidence& e, TableLayout& layout, bool has_ids);
/// Selects the best kind of relation that the column has: "is a" before "part of".
void choose_relations(const Evidence& e, TableLayout& layout);

// levels_by_names.cpp
Rule match_generations, match_level_columns, match_numbered_levels;
/// Whether each level subdivides the one before.
[[nodiscard]] bool is_chain(const Evidence& e, const std::vector<TableLayout::Level>& levels);
/// Whether the top level is written once for each group of records, as in a pivot table.
[[nodiscard]] bool fills_down(const Evidence& e, std::size_t top);

// levels_by_values.cpp
Rule match_indented_levels, match_padded_levels, match_nested_levels;
/// Returns the columns as levels, if each value occurs below only one value of the column before.
[[nodiscard]] Match find_nested_levels(const Evidence& e, Columns columns);
/// Tries all text columns as nested levels, from left to right or from right to left.
[[nodiscard]] Match find_nested_levels(const Evidence& e);
/// Returns the longest sequence of these columns in which each subdivides the one before.
[[nodiscard]] Columns find_level_chain(const Evidence& e, Columns columns);
/// Whether two levels use the same numbers for other things, as when they count under each parent.
[[nodiscard]] bool restarts_numbers(const Evidence& e,
                                    const std::vector<TableLayout::Level>& levels);
/// "Animalia, Chordata, Chordata": whether short paths repeat their last name to fill all levels.
[[nodiscard]] bool is_padded(const Evidence& e, const std::vector<TableLayout::Level>& levels);

// detect_by_values.cpp
Rule reject_one_column, match_triples, match_line_numbers, match_adjacency_lists, reject_leader,
    match_first_two_columns;

// foreign_keys.cpp
Rule match_foreign_key;
/// The layout of the column whose values best refer to another column.
[[nodiscard]] Match find_foreign_key(const Evidence& e);
/// Columns whose values are other records' keys, though their titles do not mean parents.
[[nodiscard]] Columns find_referring_columns(const Evidence& e);
/// Returns the columns that may hold parents: their values repeat, and mostly occur in `child`.
[[nodiscard]] Columns find_parent_columns(const Evidence& e, std::size_t child);
/// A column of numbers, other than `except`, that could hold parents or could hold prices.
[[nodiscard]] std::optional<Link> find_doubtful_link(const Evidence& e,
                                                     std::optional<std::size_t> except = {});
/// "make_id" beside "car_id": whether the parents are ids of another kind of thing.
[[nodiscard]] bool refers_elsewhere(const Evidence& e, const Link& link);

inline void use_first_record_as_header(const Evidence& e, TableLayout& layout) {
  layout.titles = e.sample.values(0);
  layout.skip = 1;
}
/// Returns a layout with one child and one parent per record, without labels.
[[nodiscard]] inline TableLayout pair_layout(const Link& link) {
  return {.child = link.child, .parents = {link.parent}};
}
/// Like `pair_layout`, with the label columns that the titles indicate.
[[nodiscard]] inline TableLayout labelled_pair_layout(const Evidence& e, const Link& link) {
  TableLayout out = pair_layout(link);
  if (e.find_label(link.child) != link.parent) out.label = e.find_label(link.child);
  const auto label = e.find_label(link.parent);
  const bool is_own = label && e.words[*label].stem == e.words[link.parent].stem;
  if (is_own && label != out.label && label != link.child) out.parent_label = label;
  return out;
}
/// Returns a layout with one record per node, which lists the node's children.
[[nodiscard]] inline TableLayout children_layout(const Evidence& e, std::size_t node,
                                                 std::size_t list) {
  return {.child = node, .parents = {list}, .label = e.find_label(node), .has_children = true};
}
/// Returns a layout with one column per level, from the root down.
[[nodiscard]] inline TableLayout level_layout(const Columns& columns) {
  TableLayout out{.kind = TableLayout::Kind::levels};
  for (const std::size_t c : columns) out.levels.push_back({c, {}});
  return out;
}

/// Detects a sample's layout. Throws FormatError if it has none, or several.
[[nodiscard]] TableLayout detect_layout(io::TableHead& sample, const ReadOptions& options);
/// Like `detect_layout`, but returns nothing where that throws FormatError.
[[nodiscard]] Match layout_if_any(io::TableHead& sample, const ReadOptions& options,
                                  const TableView& view = {});

/// A layout with only the column titles and the first data record filled in.
[[nodiscard]] TableLayout detect_titles(const io::TableHead& sample,
                                        const std::optional<bool>& header);

}  // namespace spiraltorch::read
