// Exact nearest-neighbour and radius queries on one k-d tree.
#pragma once

#include <cstdint>
#include <limits>
#include <vector>

#include "search/tree.hpp"

namespace spiraltorch::search {

/// A point v found for the query u. `order` is its distance key |u−v|²/(1−|v|²), which grows with
/// the distance. It is computed exactly as in the ranking metrics.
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

/// One query. Its row numbers refer to the whole index, in which this tree's rows begin at `first`.
struct Query {
  const double* point = nullptr;  ///< in the unit ball, or in Euclidean space
  /// The number of neighbours. If 0, all points within `limit` are returned.
  std::int64_t k = 0;
  double limit = std::numeric_limits<double>::infinity();  ///< the largest `Hit::order` to return
  std::int64_t skip = -1;                                  ///< a row that is left out
  bool inner = false;             ///< if set, only points nearer the origin than the query
  const RowSet* among = nullptr;  ///< null: all rows
  std::int64_t first = 0;         ///< the number of the tree's first row
  /// Points are also returned if their distance key exceeds the k-th smallest by at most this
  /// fraction.
  double slack = 0;
};

/// Truncates sorted hits to the first k, plus those within `query.slack` of the k-th.
void keep_nearest(const Query& query, std::vector<Hit>& hits);

/// Finds the nearest points, sorted by distance key and then by row. The result equals that of a
/// brute-force scan in double.
void search_tree(const Tree& tree, const Query& query, std::vector<Hit>& out);

/// The distance from a point to a row of the tree, at curvature −1 or in Euclidean space.
[[nodiscard]] double distance_to(const Tree& tree, const double* point, std::int64_t row);

}  // namespace spiraltorch::search
