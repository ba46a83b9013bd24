// The certificate of a construction. It is computed from the points as they are stored: a node is
// exact if the caps that hold it are those of its ancestors and no others.
#pragma once

#include <cstdint>

#include "construct/cap_index.hpp"
#include "construct/spanning_tree.hpp"

namespace spiraltorch::construct {

struct Certificate {
  std::int64_t inexact = 0;  ///< the number of inexact nodes
  double least_map = 0;      ///< a lower bound of the mean average precision
};

/// Checks every node. `points` has a row of `float` or `double` for each node, and `index` their
/// caps.
template <class T>
Certificate certify(const T* points, const CapIndex& index, const SpanningTree& tree,
                    Precision precision);

}  // namespace spiraltorch::construct
