// The tree that the construction places: the hierarchy's spanning tree, with extra rows that split
// large families, and the size of cap that each row needs.
#pragma once

#include <cstdint>
#include <vector>

#include "construct/spanning_tree.hpp"

namespace spiraltorch::construct {

struct Scaffold {
  static constexpr std::int32_t kExtra = -1;   ///< a row that groups siblings, or a forest's root
  static constexpr std::int32_t kAnchor = -2;  ///< a placeholder for the trees below a core node

  struct Row {
    std::int32_t node;    ///< the hierarchy's node, or kExtra or kAnchor
    std::int32_t parent;  ///< a row; −1 for row 0, which lies at the origin
    std::int32_t first;   ///< in the spatial index, this row covers the rows [first, first + count)
    std::uint16_t count;
    /// Whether the row belongs to the core of a DAG: a node with several parents, an anchor, a
    /// large subtree, or an ancestor of these.
    bool in_core;
  };
  std::vector<Row> rows;
  /// By row: the logarithm of the required cap size relative to a leaf's cap.
  std::vector<float> need;

  Scaffold(const SpanningTree& tree, std::int64_t dim, double rim);

  [[nodiscard]] std::int64_t size() const { return std::ssize(rows); }
};

/// Returns the ratio of the level (log cap size) to `Scaffold::need` for a tree that is attached
/// below the core.
[[nodiscard]] constexpr double hanging_rate(std::int64_t dim) { return dim < 8 ? 1.15 : 0.8; }

/// Converts between levels and norms. A level is a log cap size: a cap at level L is about e^L
/// times as large as a leaf's.
struct Levels {
  double rim;  ///< the leaves' distance from the origin
  double top;  ///< the root counts as a point with 1/sinh(radius/2) = top

  [[nodiscard]] double of_root() const;
  [[nodiscard]] double norm(double level) const;
  /// Returns the level of each row. The root's level is scaled down in proportion to each row's
  /// `need`.
  [[nodiscard]] std::vector<float> assign(const Scaffold& scaffold) const;
};

}  // namespace spiraltorch::construct
