// Decides how each export among several files is read. README.md shows this decision as a table.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

namespace spiraltorch::read {

/// What is known of an export before it is read.
struct ExportFacts {
  /// The layout that the parts have as one table.
  enum class Layout : std::uint8_t {
    none,   ///< no layout was detected, or several are possible
    edges,  ///< a column of parents
    other   ///< paths, levels, codes or depths
  };

  bool has_several_parts = false;
  bool is_only_export = false;
  bool resembles_labels = false;  ///< the result of `holds_only_labels`
  bool mixes_parents = false;     ///< some parts give their parents by id, and others by name
  Layout layout = Layout::none;

  /// The files were refused while all exports that resemble labels were read as such. The facts
  /// below count only then, so that they change no successful reading.
  bool was_refused = false;
  bool first_part_has_depths = false;
  bool has_given_columns = false;  ///< it has the columns that `columns` or `parents` name
};

enum class ExportReading : std::uint8_t {
  labels,         ///< the rows only label the nodes of other exports
  one_table,      ///< the file is read as it would be alone
  ids_and_names,  ///< one table whose parents are ids or names; it fails if there is a cycle
  part_by_part,   ///< the parts are read alone and joined; it fails unless they give a forest
  like_first,     ///< `smaller` with the first part's options; it fails unless that gives a forest
  smaller         ///< the smaller of the results as one table and part by part
};

struct ExportPlan {
  /// The first reading that succeeds is used. The last one either succeeds or throws. If there is
  /// none, the earlier refusal stands.
  std::vector<ExportReading> readings;
  std::string_view reason;

  bool operator==(const ExportPlan&) const = default;
};

[[nodiscard]] inline ExportPlan plan_export(const ExportFacts& facts) {
  using enum ExportReading;
  using Layout = ExportFacts::Layout;

  // Snapshots repeat their names, so they have no layout as one table and resemble labels.
  const bool is_ambiguous = facts.has_several_parts && facts.layout == Layout::none;
  if (facts.was_refused && facts.resembles_labels && is_ambiguous && facts.first_part_has_depths) {
    return {{like_first, smaller}, "its parts are snapshots"};
  }

  // A table such as "code,name" has a hierarchy of its own only if there is no other, or if the
  // caller names its columns.
  const bool is_only_tree = facts.is_only_export && facts.layout == Layout::other;
  const bool is_meant = facts.was_refused && facts.has_given_columns;
  if (facts.resembles_labels && !is_only_tree && !is_meant) {
    if (facts.was_refused && facts.first_part_has_depths) return {{}, "its nodes would be lost"};
    return {{labels}, "it has no parents"};
  }

  if (!facts.has_several_parts) return {{one_table}, "it is one file"};
  if (facts.mixes_parents) return {{ids_and_names, smaller}, "its parents are ids and names"};
  if (is_ambiguous) return {{part_by_part, smaller}, "it is ambiguous as a whole"};
  return {{smaller}, "each part may have its own spelling"};
}

}  // namespace spiraltorch::read
