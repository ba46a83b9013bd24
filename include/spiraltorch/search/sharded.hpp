// Nearest-neighbour search in an index that is sharded across ranks.
#pragma once

#include <cstdint>

#include "spiraltorch/dist/communicator.hpp"
#include "spiraltorch/search/index.hpp"

namespace spiraltorch::distributed {

/// Returns, on every rank, the k nearest neighbours of each point among the indexes of all ranks.
/// Ranks hold consecutive ranges of rows, and a rank without any passes null. All ranks pass the
/// same `points`. The result is bit-identical to that of one index of all points.
[[nodiscard]] SPIRALTORCH_API search::Neighbours nearest(const search::Index* local,
                                                         const search::PointRows& points,
                                                         std::int64_t k = 10,
                                                         const Communicator& comm = current());

}  // namespace spiraltorch::distributed
