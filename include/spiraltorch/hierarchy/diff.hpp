// The differences between two versions of a hierarchy.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

namespace spiraltorch {

/// A change to one node. The node's index is -1 in a version that lacks it.
struct NodeChange {
  /// "added", "removed", "moved" (it has other parents), "renamed" or "edited" (it has another
  /// definition, other synonyms or other statements, such as notes and mappings).
  std::string kind;
  std::int32_t old_index, new_index;
};

/// The result of `Hierarchy::diff`. Nodes are matched by id. Nodes without an id are matched by
/// path, then by label, then by their children. A moved subtree is one change. When an RDF file is
/// compared with a table, statements that a table cannot hold are ignored, and a warning gives
/// their number.
///
/// @code
///   std::cout << Hierarchy::read("v1.csv").diff(Hierarchy::read("v2.csv")).text();
/// @endcode
struct SPIRALTORCH_API HierarchyDiff {
  Hierarchy older, newer;
  /// For each node of `older`, its index in `newer`, or -1 if it was removed.
  std::vector<std::int32_t> new_indices{};
  std::vector<NodeChange> changes{};
  /// The names of the changed nodes in `newer`. Removed nodes have their names in `older`.
  std::vector<std::string> added{}, removed{}, moved{}, renamed{}, edited{};
  /// The concept schemes and collections whose own statements differ between two SKOS files. Maps
  /// the IRI of each to the properties that differ, such as "dct:license".
  std::map<std::string, std::vector<std::string>> edited_schemes{};

  /// Returns whether there is no change.
  [[nodiscard]] bool empty() const noexcept { return changes.empty() && edited_schemes.empty(); }
  /// Returns counts such as "2 added, 0 removed, 1 moved, 0 renamed", and the edited nodes if there
  /// are any.
  [[nodiscard]] std::string summary() const;
  /// Returns, for an obsoleted or merged node, the nodes of `newer` that have its id as a synonym.
  [[nodiscard]] std::vector<std::int32_t> replacements(const NodeChange& change) const;
  /// Describes a change, as in "from Computers (2) to Phones (3)", "was Notebooks" or "replaced by
  /// Laptops (7)"; may be empty.
  [[nodiscard]] std::string detail(const NodeChange& change) const;
  /// Returns a line for each change.
  [[nodiscard]] std::string text() const;
  /// Returns a JSON object with a list for each kind of change. A change has the keys name, label,
  /// path and parents, each also with the prefix "old_". An edited node also has its old and new
  /// definition and synonyms, and the list "properties" if other properties have changed. A
  /// replaced node has "replaced_by". If a scheme was edited, the list "edited_schemes" has its
  /// name and properties.
  [[nodiscard]] std::string json() const;
  /// Returns a row for each change: its kind, then a column for each key of `json`. '|' separates
  /// the items of a list.
  [[nodiscard]] ResultTable table() const;
  /// Returns `table` as CSV. `guard_formulas` is as for `Hierarchy::write`.
  [[nodiscard]] std::string csv(bool guard_formulas = true) const;
};

}  // namespace spiraltorch
