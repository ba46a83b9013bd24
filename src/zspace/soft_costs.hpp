// Log-sum-exp products with the Gibbs kernel, for Sinkhorn iterations.
#pragma once

#include <cstdint>
#include <vector>

#include "spiraltorch/base/shape.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::zspace {

/// Squared distances between cells, and sums of exp(potential − scale · distance²) over them. All
/// in logarithms, so that nothing underflows however far cells are apart.
class SoftCosts {
 public:
  using Numbers = std::vector<double>;

  explicit SoftCosts(Shape grid);
  /// `farthest` and `nearest` are measured from the cells where `mass` is positive.
  SoftCosts(const Tensor& positions, const Numbers& mass);

  /// out[z] = ln Σ_x exp(in[x] − scale · |x − z|²)
  void sum(const Numbers& in, double scale, Numbers& out) const;
  /// On a grid, for each z the weighted means over x of x − z and of its square.
  struct Moments {
    Numbers down, down_squared, across, across_squared;
  };
  [[nodiscard]] Moments moments(const Numbers& in, double scale) const;
  /// For each z the mean of |x − z|².
  [[nodiscard]] Numbers ways(const Numbers& in, double scale) const;
  [[nodiscard]] bool is_grid() const { return down_.stride != 0; }
  [[nodiscard]] double farthest() const { return farthest_; }  ///< squared
  /// The median squared distance to the support; 0 if all cells coincide.
  [[nodiscard]] double nearest() const { return nearest_; }

 private:
  // One axis of the grid, padded to whole SIMD blocks. `costs` has a padded row for each cell.
  struct Axis {
    std::int64_t cells = 1;
    std::int64_t stride = 0;
    Numbers costs;
  };
  static Axis axis(std::int64_t cells);
  static Numbers padded(const Numbers& in, const Axis& along);
  static void pass(const Axis& along, const Numbers& in, double scale, Numbers& out,
                   std::int64_t out_stride);
  template <class Visit>
  static void look(const Axis& along, const Numbers& padded_lines, double scale,
                   const Visit& visit);

  Axis across_;
  Axis down_;  // empty if cells have positions instead of a grid
  double farthest_ = 0.0;
  double nearest_ = 1.0;
};

}  // namespace spiraltorch::zspace
