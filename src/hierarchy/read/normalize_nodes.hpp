#pragma once

#include <string>

#include "hierarchy/hierarchy_builder.hpp"
#include "hierarchy/read/table_layout.hpp"
#include "hierarchy/readers.hpp"

namespace spiraltorch::read {

/// Makes the decisions that need the whole file, in linear time: whether the first record was a
/// header, which names mark roots (NULL, 0), whether 1.0 is 1 in a column of integers, and which
/// names differ only in Unicode form. If `root_marks` is given, root marks are listed there instead
/// of being removed.
[[nodiscard]] HierarchyBuilder normalize_nodes(HierarchyBuilder builder, const TableLayout& layout,
                                               std::vector<std::string>* root_marks = nullptr);

/// Returns a parent that seems to be spelled differently from its record, or "". This is suspected
/// if no parent is also a child, and yet some children are roots or most parents end in a child's
/// number.
[[nodiscard]] std::string parent_without_record(const HierarchyBuilder& builder);

/// Warns of parents or children that lack a row, in a table with one row per node. This happens
/// after a typo or the deletion of a row. If `later` is set, it receives the parents instead.
void warn_of_missing_rows(HierarchyBuilder& builder, const TableLayout& layout, MissingRows* later);
/// Warns of the collected parents that have no row in any of the joined tables.
void warn_of_missing_rows(HierarchyBuilder& joined, const MissingRows& collected);

/// Whether the first edge shares a node with another edge, and if not, whether it is the only
/// isolated edge.
enum class FirstEdge : std::uint8_t { linked, alone, one_of_several };
[[nodiscard]] FirstEdge classify_first_edge(const std::vector<Edge>& edges,
                                            const std::vector<std::int32_t>& roots,
                                            std::size_t nodes);

/// Whether the first two names begin like the others: lowercase, uppercase or neither. Column
/// titles often differ.
[[nodiscard]] bool is_written_alike(const std::vector<std::string>& names);

struct Shape {
  static constexpr std::int64_t kSmall = 8;  ///< with fewer nodes, no shape is suspicious
  std::int64_t nodes = 0, roots = 0, leaves = 0, isolated = 0;

  [[nodiscard]] bool is_scattered() const { return nodes >= kSmall && 2 * roots > nodes; }
  [[nodiscard]] bool is_inverted() const { return is_scattered() && roots > leaves; }
  [[nodiscard]] std::int64_t inner() const { return nodes - roots - leaves + isolated; }
  [[nodiscard]] bool is_flat() const { return inner() == 0; }
};
[[nodiscard]] Shape shape_of(const HierarchyBuilder& builder);

/// For edges that were taken from two columns without evidence: warns of a flat forest of pairs,
/// and of measurements.
void warn_of_unrelated_columns(HierarchyBuilder& builder);
/// Warns if, in an outline or a list of paths, only the first name has no edge. It may be a header.
void warn_of_stray_root(HierarchyBuilder& builder);
/// Warns if a mapping from keys to lists would have two levels, except that a few keys are also
/// list items.
void warn_of_keys_among_items(HierarchyBuilder& builder);
/// For staircases: warns of roots without children, since the first column may hold both sections
/// and divisions.
void warn_of_childless_roots(HierarchyBuilder& builder);

/// Warns if paths seem to run from leaf to root: their first steps all differ and their last steps
/// are shared, as in "dog > mammal" and "cat > mammal".
void warn_of_rising_paths(HierarchyBuilder& builder);

/// The weight of an edge of a closure that is not known to be direct.
inline constexpr double kIndirectWeight = 1e-12;
/// Reduces a closure to its direct edges, of weight 1.
void keep_direct_edges(HierarchyBuilder& builder);
/// Whether every parent's parent is a parent too, in at least `fewest` cases.
[[nodiscard]] bool is_transitive_closure(const HierarchyBuilder& builder, std::int64_t fewest);

/// Adds the general warnings to the report: names that differ only in case, spacing or Unicode
/// form, and a hierarchy that looks reversed or fragmented. `remedy` is the advice for a reversed
/// one.
void add_warnings(HierarchyBuilder& builder,
                  std::string_view remedy = "reverse=True takes the first name for the parent");

}  // namespace spiraltorch::read
