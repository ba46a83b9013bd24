// A k-d tree that supports insertion, by the logarithmic method (Bentley and Saxe 1980).
#pragma once

#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "search/query.hpp"
#include "search/tree.hpp"

// The points of an index: one large tree, and smaller ones for later additions.
namespace spiraltorch::search {

struct SegmentedTree {
  struct Part {
    std::shared_ptr<const Tree> tree;
    std::int64_t first = 0;  ///< the row of its first point
  };
  std::vector<Part> parts{};  ///< in the order of rows
  std::int64_t count = 0, dim = 0;
  bool flat = false;

  SegmentedTree() = default;
  explicit SegmentedTree(std::shared_ptr<const Tree> tree);
  [[nodiscard]] const Part& part_of(std::int64_t row) const;
  /// A row's coordinates, exactly.
  void point(std::int64_t row, double* out) const;
  [[nodiscard]] double distance(const double* point, std::int64_t row) const;
  [[nodiscard]] std::size_t bytes() const noexcept;
};

/// As `search_tree`, over all parts.
void search_segments(const SegmentedTree& segments, const Query& query, std::vector<Hit>& out);

/// The distances of sorted hits. They are made non-decreasing where rounding would swap two.
[[nodiscard]] std::vector<double> distances_of(const SegmentedTree& segments, const double* point,
                                               const std::vector<Hit>& hits);

/// A copy with these points appended. Parts of similar size are merged, so that there are few parts
/// and each point is moved rarely.
[[nodiscard]] SegmentedTree grown(const SegmentedTree& segments, const std::vector<double>& points);

/// All points in one tree.
[[nodiscard]] std::shared_ptr<const Tree> joined(const SegmentedTree& segments);

/// Builds a tree of double points. It stores the doubles only if float32 would round them.
[[nodiscard]] std::shared_ptr<const Tree> tree_of(std::vector<double> points, std::int64_t dim,
                                                  bool flat);

/// Makes a set from rows in any order, ignoring −1. Throws `out_of_range` for an invalid row.
[[nodiscard]] RowSet row_set(std::string_view op, std::vector<std::int64_t> rows,
                             std::int64_t count);

}  // namespace spiraltorch::search
