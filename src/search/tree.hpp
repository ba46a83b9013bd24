// A k-d tree over points of the unit ball. For a fixed u, the distance to v grows with the distance
// key f(v) = |u−v|²/(1−|v|²), which the code calls `order`. A hyperbolic ball is thus a Euclidean
// ball with another centre. Boxes in ball coordinates give a good lower bound on the key: |u−box|²
// divided by the largest 1−|v|² in the box. Metric trees would prune nothing here. The tree can
// also split on depth, as an extra axis.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <span>

#include "base/index.hpp"

namespace spiraltorch::search {

inline constexpr std::int64_t kGroup = 16;  ///< points, or boxes, per SIMD group
/// A leaf's code stores the leaf's number of groups in this many bits, and the index of its first
/// group in the remaining bits.
inline constexpr int kLeafBits = 6;
inline constexpr std::int64_t kMostGroups = std::int64_t{1} << kLeafBits;
inline constexpr std::int64_t kMostPoints = std::int64_t{1} << 28;  ///< per tree

/// The input of a tree: row-major points of the unit ball, or of Euclidean space if `flat`.
struct TreePoints {
  std::int64_t count = 0, dim = 0;
  std::span<const float> narrow;
  std::span<const double> wide;  ///< the points in double if float32 would round them, else empty
  bool flat = false;
};

/// The immutable arrays of a tree, in memory or in a mapped file.
struct Tree {
  /// `reaches` holds the 90th percentiles of the distance keys of the 1st, 4th, 16th … neighbour.
  /// They set the initial search limits.
  static constexpr std::size_t kReaches = 6;

  std::int64_t count = 0, dim = 0;
  std::int32_t root = 0;  ///< a node's index, or the bitwise complement of a leaf's code
  bool flat = false;
  std::array<float, kReaches> reaches{};
  /// For each node: the lower and upper bounds of its 16 boxes in each coordinate, then the
  /// smallest 1/(1−|v|²) over each box's points v.
  std::span<const float> boxes;
  std::span<const std::int32_t> children;  ///< 16 per node
  /// For each group of 16 points, contiguously: their coordinates by axis, their 1/(1−|v|²), and
  /// their rows as int32, with −1 for padding.
  std::span<const float> groups;
  std::span<const std::int32_t> positions;  ///< each row's position in the groups
  std::span<const double> wide;             ///< by row, as in `TreePoints`
  std::shared_ptr<const void> memory;       ///< owns all these arrays

  [[nodiscard]] std::size_t bytes() const noexcept {
    return boxes.size_bytes() + children.size_bytes() + groups.size_bytes() +
           positions.size_bytes() + wide.size_bytes();
  }
  /// The row at a position in the groups.
  [[nodiscard]] std::int32_t row(std::int64_t position) const noexcept {
    std::int32_t out = 0;
    std::memcpy(&out,
                &groups[at(position / kGroup * (dim + 2) * kGroup + (dim + 1) * kGroup +
                           position % kGroup)],
                sizeof out);
    return out;
  }
  /// Writes a row's exact coordinates to `out`.
  inline void point(std::int64_t row, double* out) const;
};

/// The number of floats in a node's boxes and in a group.
[[nodiscard]] inline std::int64_t box_floats(std::int64_t dim) { return (2 * dim + 1) * kGroup; }
[[nodiscard]] inline std::int64_t group_floats(std::int64_t dim) { return (dim + 2) * kGroup; }

inline void Tree::point(std::int64_t row, double* out) const {
  if (!wide.empty()) {
    std::copy_n(&wide[at(row * dim)], dim, out);
    return;
  }
  const std::int64_t position = positions[at(row)];
  const float* from = &groups[at(position / kGroup * group_floats(dim) + position % kGroup)];
  for (std::int64_t j = 0; j < dim; ++j) out[j] = from[j * kGroup];
}

/// |v|², summed in the order of the coordinates, so that it rounds as in the ranking metrics.
template <class T>
[[nodiscard]] double square_of(const T* point, std::int64_t dim) {
  double sum = 0.0;
  for (std::int64_t j = 0; j < dim; ++j) {
    const double x = point[j];
    sum += x * x;
  }
  return sum;
}

template <class T>
[[nodiscard]] double gap_of(const T* point, std::int64_t dim) {
  return 1.0 - square_of(point, dim);
}

/// Builds a tree, which does not depend on the number of threads. `points.wide` is not copied, and
/// `owner` keeps it alive.
[[nodiscard]] Tree build_tree(const TreePoints& points, std::shared_ptr<const void> owner = {});

}  // namespace spiraltorch::search
