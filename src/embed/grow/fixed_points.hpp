// The points among which a new node is placed, in double and in a layout for vector code, with
// range queries by linear scan or by `RangeIndex`.
#pragma once

#include <cmath>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "base/index.hpp"
#include "base/non_copyable.hpp"
#include "hierarchy/ancestors.hpp"

namespace spiraltorch::grow {

// A dynamic spatial index for the range queries of `FixedPoints`. It returns candidates, which the
// caller checks exactly.

/// k-d trees over the fixed points of the ball, updated as points are added and moved.
///
/// Let gap(x) = 1 − |x|². The distance key of x and v (see `FixedPoints`) is below t if |x−v|² <
/// gap(x)·t·gap(v). Each box stores the largest gap(v) and reach(v)·gap(v) of its points, so it can
/// be pruned for both conditions of `FixedPoints::find_within`. Points with gaps of similar
/// magnitude share a tree, because one node near the origin would loosen the bounds of a box of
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
  /// Updates the bounds after a node's `FixedPoints::reach` has changed. Bounds only grow.
  void widen(std::int32_t node);
  /// Appends a superset of the result of `FixedPoints::find_within`. It may include nodes without a
  /// point.
  void candidates(std::span<const double> x, double gap, double limit, double reaches,
                  std::vector<std::int32_t>& out) const;

 private:
  struct Box {
    double gap = 0.0, range = 0.0;  // the largest gap(v) and reach(v)·gap(v) in the box
    std::int32_t parent = -1;
    std::int32_t low = -1;  // the first of two children; -1 for a leaf
    std::size_t axis = 0;
    double cut = 0.0;
    std::vector<std::int32_t> nodes{};  // the nodes of a leaf box
  };

  [[nodiscard]] std::span<const double> row(std::int32_t node) const {
    return points_.rows.subspan(at(node) * dim_, dim_);
  }
  [[nodiscard]] std::int32_t root_for(std::int32_t node) const;
  std::int32_t add_box(std::int32_t parent);
  void enclose(std::int32_t box, std::int32_t node);
  void fill(std::int32_t box, std::span<std::int32_t> nodes);

  Points points_;
  std::size_t dim_;
  std::vector<Box> boxes_;          // the roots come first
  std::vector<double> bounds_;      // by box: the least of each coordinate, then the greatest
  std::vector<std::int32_t> leaf_;  // each node's leaf box, or -1
};

/// A point of the unit ball with its gap 1 − |x|², or a Euclidean point with the gap 1.
struct Point {
  std::vector<double> x;
  double gap = 1.0;
};

/// The points that stay fixed while another node is placed. Distances are compared by the distance
/// key q = |u−v|²/(gap(u)·gap(v)), with gap(x) = 1 − |x|², which the code calls `order`. It grows
/// with the distance, which in the ball is 2 asinh √q.
class FixedPoints : NonCopyable {  // its index holds pointers into it
 public:
  /// Larger than the distance key of any two points.
  static constexpr double kInfiniteOrder = 1e150;

  /// Copies of some nodes' points, laid out for vector code.
  struct Tiles {
    std::vector<double> coordinates{}, inverses{};
  };

  /// Starts without points. `links` has each node's sorted ancestors, or its parents.
  FixedPoints(const NodeRows& links, std::int64_t dim, bool flat);

  [[nodiscard]] std::int64_t size() const noexcept { return nodes_; }
  [[nodiscard]] std::int64_t dim() const noexcept { return dim_; }
  [[nodiscard]] bool is_flat() const noexcept { return flat_; }
  [[nodiscard]] bool has(std::int64_t node) const noexcept { return is_placed_[at(node)] != 0; }
  /// A node's ancestors, whether or not they have points.
  [[nodiscard]] std::span<const std::int32_t> ancestors(std::int64_t node) const noexcept {
    return links_->row(static_cast<std::int32_t>(node));
  }

  void put(std::int64_t node, std::span<const double> x);
  void remove(std::int64_t node);
  /// Computes every node's `reach`. Call it after the first points are put.
  void update_reaches();
  /// Recomputes `reach` for these nodes, whose ancestors were added or moved.
  void update_reaches(std::span<const std::int32_t> nodes);

  [[nodiscard]] Point point(std::int64_t node) const;
  [[nodiscard]] Point make_point(std::vector<double> x) const;
  /// Finds the nodes whose distance key from a point is below `limit`, or below `reaches` times
  /// their `reach`, and lists them in ascending order. Writes their keys to `orders`, which is
  /// indexed by node.
  void find_within(const Point& from, double limit, double reaches,
                   std::vector<std::int32_t>& nodes, std::vector<double>& orders) const;
  /// Builds a spatial index, so that `find_within` no longer scans all nodes. Its results are
  /// unchanged.
  // Euclidean space gets no index, since most nodes would count as near.
  void build_index() {
    if (!flat_) index_.emplace(RangeIndex::Points{rows_, inverse_, reaches_, is_placed_}, at(dim_));
  }
  /// Returns the distance key between a point and a node, bit-identical to the key that
  /// `find_within` computes.
  [[nodiscard]] double order_from(const Point& from, std::int64_t node) const;
  [[nodiscard]] double order(std::int64_t a, std::int64_t b) const;
  [[nodiscard]] double order(const Point& a, std::int64_t b) const;
  void gather(std::span<const std::int32_t> nodes, Tiles& into) const;
  /// Computes `order(from, node)` for each gathered node. `out` is padded beyond them.
  void orders(const Point& from, const Tiles& tiles, std::vector<double>& out) const;
  [[nodiscard]] std::span<const double> row(std::int64_t node) const noexcept {
    return {rows_.data() + node * dim_, at(dim_)};
  }
  [[nodiscard]] double inverse_gap(std::int64_t node) const noexcept { return inverse_[at(node)]; }
  /// Returns the distance key of a node's farthest ancestor, or 0 if it has none. Any unrelated
  /// node that is nearer than this lowers the node's average precision.
  [[nodiscard]] double reach(std::int64_t node) const noexcept { return reaches_[at(node)]; }

  /// Converts a distance key to a distance, hyperbolic or Euclidean.
  [[nodiscard]] double to_distance(double order) const {
    return flat_ ? std::sqrt(order) : 2.0 * std::asinh(std::sqrt(order));
  }
  /// The point at this distance from x along a unit vector, clipped to the largest norm.
  [[nodiscard]] Point exp_map(const Point& x, std::span<const double> along, double length) const;
  /// Sets the largest norm that a point may have.
  void set_max_norm(double norm) noexcept { max_norm_ = norm; }

 private:
  void set(std::int64_t node, std::span<const double> x, double inverse);
  void scan(const Point& from, std::vector<double>& out) const;

  const NodeRows* links_;
  std::int64_t nodes_, dim_;
  bool flat_;
  double max_norm_;
  std::vector<double> rows_;     // coordinates, row-major
  std::vector<double> tiles_;    // coordinates, column-major in tiles of kTile nodes
  std::vector<double> inverse_;  // 1/gap by node; huge for a node that has no point
  std::vector<double> reaches_;
  std::vector<char> is_placed_;
  std::optional<RangeIndex> index_{};
};

}  // namespace spiraltorch::grow
