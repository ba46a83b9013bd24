#pragma once

#include <cstdint>

// The SIMD part of a search: a best-first traversal in float32. It may return too many candidates,
// but never too few.
namespace spiraltorch::search {

/// A candidate: its distance key in float32, and its position in the tree's groups.
struct Seen {
  float order;
  std::int32_t position;
};

/// The state of one query's traversal of one tree.
struct Walk {
  const float* boxes = nullptr;
  const std::int32_t* children = nullptr;
  const float* groups = nullptr;
  std::int64_t dim = 0;
  std::int32_t root = 0;

  const float* point = nullptr;  ///< the query, rounded to float32
  /// The initial value of the sums of squares: the negated bound on the rounding error.
  float start = 0;
  float limit = 0;         ///< the largest distance key of a candidate
  std::int32_t skip = -1;  ///< a row that is left out
  /// A bitmap of rows, from `allowed_from` on; null allows all.
  const std::uint64_t* allowed = nullptr;
  std::int64_t allowed_from = 0;

  /// Bounds on a point's 1/(1−|v|²). A point above `most_inverse` is rejected. For a point between
  /// `doubtful` and `most_inverse`, the callback `admits` decides.
  float most_inverse = 0, doubtful = 0;
  bool (*admits)(const Walk& walk, std::int32_t position) = nullptr;
  const void* asked = nullptr;  ///< the context of `admits`

  /// `best` holds upper bounds on the k smallest distance keys so far, and has space for at least
  /// 16. It is a sorted array up to kSorted entries, a heap beyond that, and null for a radius
  /// query. A point v's bound is key·up + more/(1−|v|²). The k-th bound sets `limit` to bound·reach
  /// + least.
  static constexpr std::int64_t kSorted = 32;
  float* best = nullptr;
  std::int64_t k = 0;
  float up = 1, more = 0, reach = 1, least = 0;

  Seen* seen = nullptr;
  std::int64_t seen_count = 0, seen_room = 0;
  /// The heap of unvisited children. Each entry has the bound in its high bits and the child in its
  /// low bits.
  std::uint64_t* waiting = nullptr;
  std::int64_t waiting_count = 0, waiting_room = 0;
  void (*grow)(Walk& walk) = nullptr;  ///< enlarges `seen` and `waiting` to hold 16 more entries
};

using WalkFunction = void (*)(Walk& walk);
/// The traversal for the instruction set in use.
[[nodiscard]] WalkFunction walk_function();

}  // namespace spiraltorch::search
