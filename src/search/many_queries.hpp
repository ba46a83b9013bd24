// Batched nearest-neighbour queries.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "search/segmented_tree.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::search {

/// Runs queries in parallel. `point_of(q, buffer, skip)` returns the point of query q, and may set
/// a row to exclude. `take(q · k + i, hit, order)` receives hit i, with `order` as
/// `rounded_distance` takes it. `like` must have k ≥ 1 and no slack.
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

/// A `point_of` for points that are stored row by row.
inline auto each_row_of(std::span<const double> points, std::int64_t dim) {
  return [=](std::int64_t q, std::vector<double>&, std::int64_t&) { return &points[at(q * dim)]; };
}

}  // namespace spiraltorch::search
