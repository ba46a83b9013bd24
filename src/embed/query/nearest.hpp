#pragma once

// Nearest-neighbour and range queries on the host. They use the embedding's search index if it
// exists or pays to build, and a linear scan otherwise; both give the same result.

#include <cstdint>
#include <utility>
#include <vector>

#include "embed/query/point_table.hpp"
#include "embed/state.hpp"

namespace spiraltorch {

/// The result of `PointTable::scan`, by the index where that is faster.
[[nodiscard]] std::vector<search::Hit> find_rows(const EmbeddingState& state,
                                                 const PointTable& points, bool flat,
                                                 const search::Query& query);

/// The result of `PointTable::nearest`, by the index where that is faster.
[[nodiscard]] IndexTensor nearest_rows(const EmbeddingState& state, const PointTable& points,
                                       bool flat, const std::vector<std::int64_t>& queries,
                                       std::int64_t k, bool inner = false);

/// The rows nearest to a point, which is given as `PointTable::distance_from` takes it, with
/// their distances: by these, equal ones by row.
[[nodiscard]] std::vector<std::pair<std::int64_t, double>> nearest_to(
    const EmbeddingState& state, const PointTable& points, bool flat, double radius,
    const std::vector<double>& point, std::int64_t k);

}  // namespace spiraltorch
