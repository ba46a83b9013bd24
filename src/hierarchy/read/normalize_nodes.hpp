#pragma once

#include <string>

#include "hierarchy/hierarchy_builder.hpp"
#include "hierarchy/read/table_layout.hpp"
#include "hierarchy/readers.hpp"

namespace spiraltorch::read {

/// Makes the decisions that need the whole file, in linear time: whether the first record was a
/// header, which names mark roots (NULL, 0), whether 1.0 is 1 in a column of integers, and which
/// names differ only in Unicode form. Errors name `source`. If `root_marks` is given, root marks
/// are listed there instead of being removed.
[[nodiscard]] HierarchyBuilder normalize_nodes(HierarchyBuilder builder, const TableLayout& layout,
                                               const io::Table& source,
                                               std::vector<std::string>* root_marks = nullptr);

/// What a table's titles say about parents that have no row.
struct RowlessParents {
  bool may_be_names = false;   ///< a titled column gives parents by name, so they need no row
  bool may_be_ids = false;     ///< but one with a digit is rather an id
  bool among_records = false;  ///< at least some parents must have a row
};
/// Describes a parent that would wrongly become a root, or returns "".
[[nodiscard]] std::string find_false_root(const HierarchyBuilder& builder,
                                          const RowlessParents& rules);

/// Whether the first two names may be nodes rather than titles: they are no typical titles, and
/// begin like the others, in lower case, in upper case or neither.
[[nodiscard]] bool may_be_names(const std::vector<std::string>& names);
/// Throws FormatError for a first line that may be a header or a record.
[[noreturn]] void refuse_first_line(const io::Table& source, std::string_view first,
                                    std::string_view second);

struct Shape {
  static constexpr std::int64_t kSmall = 8;  ///< with fewer nodes, no shape is suspicious
  std::int64_t nodes = 0, roots = 0, leaves = 0, isolated = 0;

  [[nodiscard]] bool is_scattered() const { return nodes >= kSmall && 2 * roots > nodes; }
  [[nodiscard]] bool is_inverted() const { return is_scattered() && roots > leaves; }
  [[nodiscard]] std::int64_t inner() const { return nodes - roots - leaves + isolated; }
  [[nodiscard]] bool is_flat() const { return inner() == 0; }
};
[[nodiscard]] Shape shape_of(const HierarchyBuilder& builder);

// The following four describe why a reading is doubtful, or return "".
/// For edges from two columns without evidence: a flat forest of pairs, or measurements.
[[nodiscard]] std::string find_unrelated_columns(const HierarchyBuilder& builder);
/// For an outline or a list of paths: only the first name has no edge, so it may be a header.
[[nodiscard]] std::string find_stray_root(const HierarchyBuilder& builder);
/// For paths: their first steps all differ and their last steps are shared, as in "dog > mammal"
/// and "cat > mammal".
[[nodiscard]] std::string find_rising_paths(const HierarchyBuilder& builder);
/// For a mapping from keys to lists: it would have two levels, but a few keys are also items.
[[nodiscard]] std::string find_key_among_items(const HierarchyBuilder& builder);

/// For staircases: warns of roots without children, since the first column may hold both sections
/// and divisions.
void warn_of_childless_roots(HierarchyBuilder& builder);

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
