#pragma once

#include <cstddef>
#include <cstdint>

// The vector part of a search: a tree walked best first with float32's orders, which may only let
// too many points pass.
namespace spiraltorch::search {

/// A point that passed: its order in float32, and its place in the tree's groups.
struct Seen {
  float order;
  std::int32_t position;
};

/// One query on its way through one tree.
struct Walk {
  const float* boxes = nullptr;
  const std::int32_t* children = nullptr;
  const float* groups = nullptr;
  std::int64_t dim = 0;
  std::int32_t root = 0;

  const float* point = nullptr;  ///< rounded
  float start = 0;               ///< of the sums of squares: what rounding may have added, negative
  float limit = 0;               ///< orders above it do not pass
  std::int32_t skip = -1;        ///< a row that is left out
  const std::uint64_t* allowed = nullptr;  ///< a bit a row, from `allowed_from` on; null: all are
  std::int64_t allowed_from = 0;

  /// Of 1−|v|²: points with a greater inverse do not pass, and `admits` is asked from `doubtful`
  /// on.
  float most_inverse = 0, doubtful = 0;
  bool (*admits)(const Walk& walk, std::int32_t position) = nullptr;
  const void* asked = nullptr;  ///< for `admits`

  /// Upper bounds of the k least orders so far, with room for 16: ascending up to kSorted, a heap
  /// beyond. None where all within the limit are wanted. The bound of a point is order·up +
  /// inverse·more; the limit that follows from the k-th is bound·reach + least.
  static constexpr std::int64_t kSorted = 32;
  float* best = nullptr;
  std::int64_t k = 0;
  float up = 1, more = 0, reach = 1, least = 0;

  Seen* seen = nullptr;
  std::int64_t seen_count = 0, seen_room = 0;
  std::uint64_t* waiting = nullptr;  ///< a heap of children: the bits of their bounds, then they
  std::int64_t waiting_count = 0, waiting_room = 0;
  void (*grow)(Walk& walk) = nullptr;  ///< makes both rooms large enough for 16 more
};

using WalkFunction = void (*)(Walk& walk);
/// That of the instruction set in use.
[[nodiscard]] WalkFunction walk_function();

}  // namespace spiraltorch::search
