// A k-d tree that supports insertion, by the logarithmic method (Bentley and Saxe 1980).
// The points of an index: one large tree, and smaller ones for later additions.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "search/query.hpp"
#include "search/tree.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::search {

struct SegmentedTree {
  struct Part {
    std::shared_ptr<const Tree> tree;
    std::int64_t first = 0;  ///< the row of its first point
  };
  std::vector<Part> parts{};  ///< in the order of rows
  std::int64_t count = 0, dim = 0;
  bool flat = false;

  SegmentedTree() = default;
  explicit SegmentedTree(std::shared_ptr<const Tree> tree);
  [[nodiscard]] const Part& part_of(std::int64_t row) const;
  /// Writes a row's exact coordinates to `out`.
  void point(std::int64_t row, double* out) const;
  [[nodiscard]] double distance(const double* point, std::int64_t row) const;
  [[nodiscard]] std::size_t bytes() const noexcept;
};

/// Runs `search_tree` over all parts.
void search_segments(const SegmentedTree& segments, const Query& query, std::vector<Hit>& out);

/// The distances of sorted hits. They are made non-decreasing where rounding would swap two.
[[nodiscard]] std::vector<double> distances_of(const SegmentedTree& segments, const double* point,
                                               const std::vector<Hit>& hits);

/// A copy with these points appended. Parts of similar size are merged, so that there are few parts
/// and each point is moved rarely.
[[nodiscard]] SegmentedTree grown(const SegmentedTree& segments, const std::vector<double>& points);

/// All points in one tree.
[[nodiscard]] std::shared_ptr<const Tree> joined(const SegmentedTree& segments);

/// Builds a tree of double points. It stores the doubles only if float32 would round them.
[[nodiscard]] std::shared_ptr<const Tree> tree_of(std::vector<double> points, std::int64_t dim,
                                                  bool flat);

/// Makes a set from rows in any order, ignoring −1. Throws `out_of_range` for an invalid row.
[[nodiscard]] RowSet row_set(std::string_view op, std::vector<std::int64_t> rows,
                             std::int64_t count);

/// Runs queries in parallel. `point_of(q, buffer, skip)` returns the point of query q, and may set
/// a row to exclude. `take(q · k + i, hit, order)` receives hit i, and `order` can be passed to
/// `rounded_distance`. `like` holds the settings of all queries, and must have k ≥ 1 and no slack.
template <class PointOf, class Take>
void search_many(const SegmentedTree& segments, std::int64_t queries, const Query& like,
                 const PointOf& point_of, const Take& take) {
  constexpr std::int64_t kGrain = 16;  // the fewest queries per thread
  parallel_for(queries, kGrain, [&](std::int64_t begin, std::int64_t end) {
    std::vector<double> room(at(segments.dim));
    std::vector<Hit> hits;
    Query query = like;
    for (std::int64_t q = begin; q < end; ++q) {
      query.point = point_of(q, room, query.skip);
      search_segments(segments, query, hits);
      const double gap = segments.flat ? 1.0 : gap_of(query.point, segments.dim);
      std::size_t position = at(q * like.k);
      for (const Hit& hit : hits) take(position++, hit, hit.order / gap);
    }
  });
}

/// Returns a `point_of` callback for `search_many` that reads row-major points.
inline auto each_row_of(std::span<const double> points, std::int64_t dim) {
  return [=](std::int64_t q, std::vector<double>&, std::int64_t&) { return &points[at(q * dim)]; };
}

}  // namespace spiraltorch::search
