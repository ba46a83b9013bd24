// The spatial index of the construction's spherical caps.
// The caps of a scaffold's rows, and the range search among them. It is a bounding-volume
// hierarchy whose shape is known in advance: a row that indexes others has an extent, the chord
// from its centre within which all caps below it lie.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "base/index.hpp"
#include "construct/caps.hpp"
#include "construct/spanning_tree.hpp"

namespace spiraltorch::construct {

struct Scaffold {
  static constexpr std::int32_t kExtra = -1;   ///< a row that groups siblings, or a forest's root
  static constexpr std::int32_t kAnchor = -2;  ///< a placeholder for the trees below a core node

  struct Row {
    std::int32_t node;    ///< the hierarchy's node, or kExtra or kAnchor
    std::int32_t parent;  ///< a row; −1 for row 0, which lies at the origin
    std::int32_t first;   ///< the rows that this one indexes are [first, first + count)
    std::uint16_t count;
    /// Whether the row belongs to the core of a DAG: a node with several parents, an anchor, a
    /// large subtree, or an ancestor of these.
    bool in_core;
  };
  std::vector<Row> rows;
  /// By row: the logarithm of how much larger than a leaf's its cap should be.
  std::vector<float> need;

  Scaffold(const SpanningTree& tree, std::int64_t dim, double rim);

  [[nodiscard]] std::int64_t size() const { return std::ssize(rows); }
};

/// The level for each unit of need in a tree that hangs from the core.
[[nodiscard]] constexpr double hanging_rate(std::int64_t dim) { return dim < 8 ? 1.15 : 0.8; }

/// The scale of levels: a cap at level L is about e^L times as large as a leaf's.
struct Levels {
  double rim;  ///< the leaves' distance from the origin
  double top;  ///< the root counts as a point with 1/sinh(radius/2) = top

  [[nodiscard]] double of_root() const;
  [[nodiscard]] double norm(double level) const;
  /// The level of each row. The root's level is divided in proportion to `need`.
  [[nodiscard]] std::vector<float> assign(const Scaffold& scaffold) const;
};

class CapIndex {
 public:
  /// Rows with their new extents. Threads collect them while the index is only read.
  using Extents = std::vector<std::pair<std::int32_t, float>>;

  CapIndex(const Scaffold& scaffold, std::int64_t dim);

  /// Removes all caps. Centres stay.
  void clear();
  /// Stores a row's cap. Searches find it once its extents are applied.
  void set(std::int64_t row, const float* centre, float size);
  void collect_extents(std::int64_t row, const float* centre, float size, Extents& out) const;
  void apply(const Extents& extents);
  /// Collects and applies the extents of rows that were set.
  void cover(std::span<const std::int32_t> rows);

  /// Calls `visit(row)` for each cap below the row `top` whose edge is within `slack` of `x`, or
  /// that holds it. `stack` is empty scratch space. Returns the number of rows that were compared.
  template <class F>
  std::int64_t find(std::int32_t top, const float* x, float slack, std::vector<std::int32_t>& stack,
                    const F& visit) const {
    std::int64_t compared = 0;
    const auto descend = [&](std::int64_t row) { stack.push_back(static_cast<std::int32_t>(row)); };
    for (stack.push_back(top); !stack.empty();) {
      const Scaffold::Row& row = scaffold.rows[at(stack.back())];
      stack.pop_back();
      compared += row.count;
      caps.compare(row.first, row.first + row.count, x, {slack, slack},
                   [&](std::int64_t first, LaneMasks masks, std::uint32_t valid) {
                     for_each_lane(masks.outer & valid, first, descend);
                     for_each_lane(masks.inner & valid, first, visit);
                   });
    }
    return compared;
  }

  const Scaffold& scaffold;
  CapBlocks caps;             ///< by row; the inner threshold is the size, the outer the extent
  std::vector<double> norms;  ///< by row
};

}  // namespace spiraltorch::construct
