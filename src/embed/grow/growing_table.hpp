#pragma once

// The table of points during `extend` and `add`, and the functions that match a changed hierarchy
// to an embedding's rows and add nodes and edges to it.

#include <array>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "embed/grow/fixed_points.hpp"
#include "embed/grow/node_placer.hpp"
#include "embed/state.hpp"
#include "spiraltorch/embed/embedding.hpp"

namespace spiraltorch::grow {

/// The new table of an extended embedding. Some rows are copied from the former table unchanged,
/// and the others are placed here.
class GrowingTable {
 public:
  /// `before` gives, for each new row, the former row whose point it keeps, or −1. `links` gives
  /// each new node's sorted ancestors, or parents.
  GrowingTable(const EmbeddingTable& former, const std::vector<std::int64_t>& before,
               const NodeRows& links, const EmbeddingOptions& options);

  /// Places a node that has no point.
  void place(std::int64_t node);
  /// Adds the ranks of direct parents to the placement's cost. `parents` lists each node's parents.
  void set_parents(NodeRows parents);
  /// Moves a node to a better point if one is found, and returns whether it moved.
  bool improve(std::int64_t node);

  /// The resulting table, on the device of the former one.
  [[nodiscard]] EmbeddingTable table() const;

 private:
  void put(std::int64_t node, std::vector<double> x);
  void measure_sizes();
  void count_search();

  DeviceId device_;
  std::int64_t dim_;
  double unit_;  // the scale from `fixed_` to the table's coordinates
  std::vector<float> narrow_;
  std::vector<double> wide_;  // empty for float32
  FixedPoints fixed_;
  NodePlacer placer_;
  NodeRows below_;      // each node's descendants, or children
  NodeRows parents_{};  // set by `set_parents`
  double max_norm_;
  std::int64_t searches_ = 0;
  std::array<double, 32> norm_by_size_{};
};

/// Returns the former row of each node of the hierarchy, or −1. Nodes are matched by `match_nodes`
/// if the `former` hierarchy is given, and otherwise by name in any Unicode form.
[[nodiscard]] std::vector<std::int64_t> former_rows(const EmbeddedNodes& nodes,
                                                    const Hierarchy& hierarchy,
                                                    const Hierarchy* former);

/// Returns the hierarchy with one node appended. Edges from the new node's children to its parents
/// are rerouted through it. The lists have no duplicates.
[[nodiscard]] Hierarchy with_node(std::string_view op, const Hierarchy& hierarchy,
                                  std::string_view name, std::span<const std::int64_t> parents,
                                  std::span<const std::int64_t> children);

/// Builds a hierarchy from an embedding's nodes and its edges (if it has any), followed by the
/// nodes and edges of `more`.
[[nodiscard]] Hierarchy with_edges(std::string_view op, const EmbeddingState& state,
                                   const Hierarchy& more);

}  // namespace spiraltorch::grow
