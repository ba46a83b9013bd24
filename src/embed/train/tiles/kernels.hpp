#pragma once

// The interface of the tile trainer's SIMD kernels. A tile's nodes occupy the lanes and a
// candidate's coordinates are broadcast, so nothing is gathered, masked in memory or compressed.

#include <cstdint>
#include <span>

namespace spiraltorch::tiles {

inline constexpr std::int64_t kTile = 16;   ///< nodes in a tile, for any SIMD width
inline constexpr std::int64_t kUnroll = 4;  ///< candidates that share a load of the tile

/// A candidate that a tile always includes: one of its own nodes, a linked node, or an ancestor in
/// the forest. Bit i of a mask refers to the tile's node i.
struct Relative {
  std::int32_t position;  ///< in the forest's preorder
  std::int32_t size;      ///< the size of its subtree, including itself
  std::int32_t above;     ///< the 1-based index of its nearest ancestor among the relatives, or 0
  std::uint16_t linked;   ///< the tile's nodes for which it is a positive
  std::uint16_t direct;   ///< the tile's nodes whose direct parent it is
};

/// The candidates that one tile's nodes are compared with: its relatives, then the sampled
/// negatives. The arrays are padded to a multiple of kUnroll with entries that have an arbitrary
/// position, no layer and a weight of 0.
struct Candidates {
  std::int32_t first = 0;               ///< position of the tile's first node
  std::span<const Relative> relatives;  ///< sorted by position
  std::int64_t count = 0;
  const std::int32_t* positions = nullptr;
  const std::int32_t* layers =
      /// each candidate's nearest relative at or above it in the forest, indexed like
      /// `Relative::above`
      nullptr;
  const float* weights = nullptr;  ///< the inverse of each candidate's sampling probability
  /// The table rows of the tile's first node and of the candidates. By default they equal the
  /// preorder positions.
  std::int32_t first_row = first;
  const std::int32_t* rows = positions;
};

/// The objective of docs/internals/embedding-algorithm.md.
struct Objective {
  double negatives = 1, local = 0;
  double scale = 1;  ///< the ball's radius, 1/√|curvature|
  double power = 1;
  double parent = 0;       ///< the weight of the loss term for direct parents
  bool euclidean = false;  ///< if set, the loss uses squared Euclidean distances
  /// Each node's weight as a negative, by position, with mean 1. If empty, all weights are equal.
  std::span<const float> emphasis{};
};

/// Points by preorder position, with a row stride of `stride`. A row holds `dim` coordinates, then
/// 1 − |x|² (1 in Euclidean space), then zeros.
template <class T>
struct Rows {
  T* first = nullptr;
  std::int64_t count = 0, dim = 0, stride = 0;

  [[nodiscard]] T* operator[](std::int64_t position) const { return first + position * stride; }
};

/// The kernels of one instruction set. A "force" is the negative gradient of the loss at a point x,
/// divided by 1 − |x|² and by the scale. It has the row layout of a point, but the entries after
/// its coordinates are undefined.
template <class T>
struct Kernels {
  std::int64_t lanes;  ///< the SIMD width; a stride is a multiple of it and of kUnroll
  /// Writes the force on each candidate, and returns the loss summed over the tile's pairs.
  double (*forces)(const Rows<T>& points, const Candidates& tile, const Objective& objective,
                   T* forces);
  /// sums[positions[i]] += forces[i]
  void (*add)(const Rows<T>& sums, std::span<const std::int32_t> positions, const T* forces);
};

template <class T>
[[nodiscard]] const Kernels<T>& kernels();

}  // namespace spiraltorch::tiles
