// The positions of the cells of densities: an evenly spaced grid with any number of axes, or
// arbitrary points.
#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <span>
#include <vector>

#include "spiraltorch/base/shape.hpp"
#include "zspace/soft_sums.hpp"

namespace spiraltorch::zspace {

/// A subset of the cells. Values on a region are in the order of `cells`.
struct Region {
  static constexpr std::size_t kOutside = -std::size_t{1};
  std::vector<std::size_t> cells;  ///< indices into a density, or `kOutside` in a grid's margin
  std::vector<Interval> box;       ///< on a grid, its extent along each axis
  CostRows costs;  ///< for a list of cells, their squared distances to the target's cells
  std::shared_ptr<std::vector<Numbers>> storage{};  ///< owns a grid's `costs`
  /// For an image, the axes along which each cell is two points, the centres of its halves. It is
  /// then listed once for each point.
  std::array<bool, 2> is_halved{};

  /// On a grid, the coordinate of each listed point along an axis.
  [[nodiscard]] Numbers coordinates(std::size_t axis) const;
};

class TransportCells {
 public:
  /// Creates the cells of an image, which are 1 apart. Both constructors throw for too many cells.
  TransportCells(Shape image, std::size_t densities);
  /// `positions` has a row of coordinates for each cell. They may form a grid, in any order.
  TransportCells(std::span<const float> positions, const std::vector<Numbers>& densities);

  /// The cells with mass; on a grid, the box around them.
  [[nodiscard]] Region support(const Numbers& density) const;
  /// Divides each cell of an image's support into halves along an axis.
  [[nodiscard]] static Region halved(Region support, std::size_t axis);
  /// Converts a grid's support from a box to a list of cells, if that is faster. It is faster if so
  /// few cells have mass that summing over their pairs with `target` beats summing along the axes.
  [[nodiscard]] Region listed(Region support, const Numbers& density, const Region& target) const;
  /// Returns the cells on which a barycenter of these supports can lie. On a grid, the region is
  /// extended by `margin` cells.
  [[nodiscard]] Region between(std::span<const Region> supports, const Numbers& factors,
                               std::int64_t margin) const;
  /// Returns the cells to which mass can move to form `density`.
  [[nodiscard]] Region destination(const Numbers& density) const;

  /// out[z] = ln Σ_x exp(in[x] − scale · |x − z|²). One of the regions is a support.
  [[nodiscard]] Numbers soft_sums(Numbers in, const Region& from, const Region& to,
                                  double scale) const;
  /// A bound on the squared distances within a support, or within a region that holds it.
  [[nodiscard]] double extent(const Region& support) const;
  /// The square of a grid's shortest step, or 0 without a grid.
  [[nodiscard]] double resolution() const;

 private:
  [[nodiscard]] bool find_grid(std::span<const float> positions);
  void check_grid() const;
  [[nodiscard]] Region in_box(std::vector<Interval> box) const;

  struct Axis {
    std::int64_t count;
    double step;
  };
  std::vector<Axis> axes_;          // empty without a grid
  std::vector<std::size_t> order_;  // the index in a density of each cell of the row-major grid
  std::size_t densities_;
  std::vector<Numbers> costs_;  // without a grid, a row for each cell that ever has mass
};

}  // namespace spiraltorch::zspace
