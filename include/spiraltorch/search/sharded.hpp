#pragma once

#include <cstdint>

#include "spiraltorch/dist/communicator.hpp"
#include "spiraltorch/search/index.hpp"

namespace spiraltorch::distributed {

/// The k nearest of each point among the indexes of all ranks, on every rank.
///
/// Ranks hold consecutive rows, and a rank without any passes null. All give the same `points`.
/// Rows count through all ranks. The bytes are those of one index of all points.
[[nodiscard]] SPIRALTORCH_API search::Neighbours nearest(const search::Index* local,
                                                         const search::PointRows& points,
                                                         std::int64_t k = 10,
                                                         const Communicator& comm = current());

}  // namespace spiraltorch::distributed
