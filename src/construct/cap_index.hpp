// A spatial index of the construction's spherical caps, with one entry per row of the `Scaffold`.
// It is a bounding-volume hierarchy whose shape is known in advance. Each inner row has an extent:
// the chord length around its centre that covers all caps below it.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "base/index.hpp"
#include "construct/caps.hpp"
#include "construct/scaffold.hpp"

namespace spiraltorch::construct {

class CapIndex {
 public:
  /// Pairs of a row and its new extent. Threads collect them in parallel, without writing to the
  /// index.
  using Extents = std::vector<std::pair<std::int32_t, float>>;

  CapIndex(const Scaffold& scaffold, std::int64_t dim);

  /// Removes all caps, but keeps their centres.
  void clear();
  /// Stores a row's cap. Searches find the cap only after the resulting extents have been applied.
  void set(std::int64_t row, const float* centre, float size);
  void collect_extents(std::int64_t row, const float* centre, float size, Extents& out) const;
  void apply(const Extents& extents);
  /// Collects and applies the extents of rows that were set.
  void cover(std::span<const std::int32_t> rows);

  /// Calls `visit(row)` for each cap below the row `top` that contains `x` or whose edge is within
  /// `slack` of `x`. `stack` is empty scratch space. Returns the number of rows that were compared.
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
  CapBlocks caps;             ///< by row; the two thresholds are the cap's size and the extent
  std::vector<double> norms;  ///< by row
};

}  // namespace spiraltorch::construct
