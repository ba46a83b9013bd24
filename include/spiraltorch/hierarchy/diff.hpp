#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

namespace spiraltorch {

/// One change of a node. Its index is -1 in a version that lacks it.
struct NodeChange {
  std::string kind;  ///< "added", "removed", "moved" (it has other parents) or "renamed"
  std::int32_t old_index, new_index;
};

/// The result of `Hierarchy::diff`. Nodes are matched by id; those without one by path, then by
/// label, then by their children. A moved subtree is one change.
///
/// @code
///   std::cout << Hierarchy::read("v1.csv").diff(Hierarchy::read("v2.csv")).text();
/// @endcode
struct SPIRALTORCH_API HierarchyDiff {
  Hierarchy older, newer;
  std::vector<std::int32_t> new_indices{};  ///< of each node of `older`; -1 if it was removed
  std::vector<NodeChange> changes{};
  /// Names in `newer`; those of removed nodes in `older`.
  std::vector<std::string> added{}, removed{}, moved{}, renamed{};

  [[nodiscard]] bool empty() const noexcept { return changes.empty(); }
  /// "2 added, 0 removed, 1 moved, 0 renamed"
  [[nodiscard]] std::string summary() const;
  /// "from Computers (2) to Phones (3)" or "was Notebooks"; empty for added and removed nodes.
  [[nodiscard]] std::string detail(const NodeChange& change) const;
  /// A line for each change.
  [[nodiscard]] std::string text() const;
  /// An object with a list for each kind. A change has the keys name, label, path and parents, and
  /// the same with "old_" before them.
  [[nodiscard]] std::string json() const;
  /// A row for each change: its kind, then these keys. '|' separates parents.
  [[nodiscard]] std::string csv() const;
};

}  // namespace spiraltorch
