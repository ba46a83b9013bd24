#pragma once

// Per-state results that every query needs: the points on the host, and whether all of them are
// finite.

#include <atomic>

#include "base/lazy.hpp"
#include "embed/query/point_table.hpp"

namespace spiraltorch {

/// What every query needs of a table that no longer changes, so that only the first one reads all
/// of it.
struct TableCache {
  Lazy<PointTable> places;             ///< the points on the host
  std::atomic<bool> is_finite{false};  ///< false: not checked yet
};

}  // namespace spiraltorch
