#pragma once

// Nearest-neighbour and range queries on the host. They use the embedding's search index if it
// exists or is worth building, and a linear scan otherwise; both give the same result.

#include <cstdint>
#include <utility>
#include <vector>

#include "embed/query/point_table.hpp"
#include "embed/state.hpp"

namespace spiraltorch {

/// Returns the result of `PointTable::scan`, using the index if that is faster.
[[nodiscard]] std::vector<search::Hit> find_rows(const EmbeddingState& state,
                                                 const PointTable& points, bool flat,
                                                 const search::Query& query);

/// Returns the result of `PointTable::nearest`, using the index if that is faster.
[[nodiscard]] IndexTensor nearest_rows(const EmbeddingState& state, const PointTable& points,
                                       bool flat, const std::vector<std::int64_t>& queries,
                                       std::int64_t k, bool inner = false);

/// Returns the rows nearest to a point with their distances, sorted by distance and then by row.
/// The point is given as for `PointTable::distance_from`.
[[nodiscard]] std::vector<std::pair<std::int64_t, double>> nearest_to(
    const EmbeddingState& state, const PointTable& points, bool flat, double radius,
    const std::vector<double>& point, std::int64_t k);

}  // namespace spiraltorch
