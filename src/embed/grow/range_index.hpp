#pragma once

// A dynamic spatial index for the range queries of `FixedPoints`. It returns candidates, which the
// caller checks exactly.

#include <cstdint>
#include <span>
#include <vector>

namespace spiraltorch::grow {

/// k-d trees over the fixed points of the ball, which follow them as they come and move.
///
/// The order of v from x is below t where |x−v|² < gap(x)·t·gap(v). So a box that knows the largest
/// gap(v) and reach(v)·gap(v) of its points rules out both kinds that `FixedPoints::find_within`
/// looks for. Points with gaps of one magnitude share a tree: one general node would spoil a box of
/// leaves.
class RangeIndex {
 public:
  /// The owner's arrays, by node. Their values change, their addresses do not.
  struct Points {
    std::span<const double> rows, inverse_gaps, reaches;
    std::span<const char> is_placed;
  };

  RangeIndex(const Points& points, std::size_t dim);

  /// Inserts a node, or moves it after its point has changed.
  void put(std::int32_t node);
  /// Updates the bounds after a node's reach has changed. Bounds only grow.
  void widen(std::int32_t node);
  /// Appends at least the nodes of `FixedPoints::find_within`, and perhaps some without a point.
  void candidates(std::span<const double> x, double gap, double limit, double reaches,
                  std::vector<std::int32_t>& out) const;

 private:
  struct Box {
    double gap = 0.0, range = 0.0;  // the largest gap, and reach times gap
    std::int32_t parent = -1;
    std::int32_t low = -1;  // the first of two children; a leaf has none
    std::size_t axis = 0;
    double cut = 0.0;
    std::vector<std::int32_t> nodes{};  // the nodes of a leaf box
  };

  [[nodiscard]] std::span<const double> row(std::int32_t node) const;
  [[nodiscard]] std::int32_t root_for(std::int32_t node) const;
  std::int32_t add_box(std::int32_t parent);
  void enclose(std::int32_t box, std::int32_t node);
  void fill(std::int32_t box, std::span<std::int32_t> nodes);

  Points points_;
  std::size_t dim_;
  std::vector<Box> boxes_;          // the roots come first
  std::vector<double> bounds_;      // by box: the least of each coordinate, then the greatest
  std::vector<std::int32_t> leaf_;  // by node; -1: none
};

}  // namespace spiraltorch::grow
