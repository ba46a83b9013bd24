// Exact nearest-neighbour and radius queries on one k-d tree.
#pragma once

#include <cstdint>
#include <limits>
#include <vector>

#include "search/tree.hpp"

namespace spiraltorch::search {

/// A result. Its `order`, |u−v|²/(1−|v|²), grows with the distance, and is computed exactly as in
/// the ranking metrics.
struct Hit {
  double order;
  std::int64_t row;
  friend bool operator<(const Hit& a, const Hit& b) {
    return a.order < b.order || (a.order == b.order && a.row < b.row);
  }
};

/// A set of rows.
struct RowSet {
  std::vector<std::int64_t> rows;  ///< ascending, each once
  std::vector<std::uint64_t> bits;
};

/// One query. Its rows are global: the tree's own rows begin at `first`.
struct Query {
  const double* point = nullptr;  ///< in the unit ball, or in Euclidean space
  /// The number of neighbours. If 0, all points within the limit are returned.
  std::int64_t k = 0;
  double limit = std::numeric_limits<double>::infinity();  ///< the largest order to return
  std::int64_t skip = -1;                                  ///< a row that is left out
  bool inner = false;             ///< if set, only points nearer the origin than the query
  const RowSet* among = nullptr;  ///< null: all rows
  std::int64_t first = 0;         ///< the number of the tree's first row
  /// Also returns points whose order exceeds the k-th by at most this fraction.
  double slack = 0;
};

/// Truncates sorted hits to the first k and those within the slack.
void keep_nearest(const Query& query, std::vector<Hit>& hits);

/// Finds the nearest points, sorted by order and then by row. The result equals that of a
/// brute-force scan in double.
void search_tree(const Tree& tree, const Query& query, std::vector<Hit>& out);

/// The distance from a point to a row of the tree, at curvature −1 or in Euclidean space.
[[nodiscard]] double distance_to(const Tree& tree, const double* point, std::int64_t row);

}  // namespace spiraltorch::search
