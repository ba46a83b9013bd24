#pragma once

// Brute-force nearest-neighbour search in an embedding of the unit ball.

#include <cstdint>
#include <limits>
#include <utility>
#include <vector>

#include "spiraltorch/runtime/kernel.hpp"

namespace spiraltorch::cpu {

/// The parameters of a scan. Rows v are ordered by the key |u−v|²/(1−|v|²), which increases with
/// their distance from the query point u.
struct NeighbourScan {
  const double* point = nullptr;
  std::int64_t k = 0;  ///< 0 selects every row whose key is at most `limit`
  double limit = std::numeric_limits<double>::infinity();  ///< the largest key
  std::int64_t skip = -1;                                  ///< a row that is left out
  bool inner = false;  ///< only rows nearer to the origin than the point
  double slack = 0;    ///< rows whose key exceeds the k-th by this fraction are included
};

/// Returns the keys and indices of at least the k nearest rows of a float32 or float64 table, in
/// ascending order.
[[nodiscard]] std::vector<std::pair<double, std::int64_t>> scan_nearest(const KernelOperand& table,
                                                                        const NeighbourScan& scan);

/// The kernel of OpId::embed_nearest.
void embed_nearest(const KernelArgs& args);

}  // namespace spiraltorch::cpu
