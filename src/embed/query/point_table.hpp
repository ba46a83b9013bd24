#pragma once

// Read access to an embedding's points in double, whatever their dtype and manifold: distances,
// norms, coordinates, and the linear scan for neighbours.

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "embed/wide_points.hpp"
#include "search/query.hpp"
#include "spiraltorch/runtime/kernel.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch {

/// The points that an embedding's answers are computed from, in double: those of its float64 table
/// where it has one, else of the float32 one. All but `table` and `nearest` want these on the host.
class PointTable {
 public:
  /// `radius`: what 1 is worth in the unit ball. `flat`: a Euclidean table.
  PointTable(const Tensor& narrow, const WidePoints& wide, double radius, bool flat);

  /// As kernels rank it: flat points so near the origin that the ball is flat to double.
  [[nodiscard]] const KernelOperand& table() const noexcept { return table_; }
  /// Row by row, times `scale`.
  [[nodiscard]] std::vector<double> coordinates(double scale) const;
  /// Points of the hyperboloid, time first.
  [[nodiscard]] std::vector<double> lorentz() const;

  [[nodiscard]] double distance(std::int64_t a, std::int64_t b) const;
  /// Of a node from a point, which is given as `coordinates` has them with the radius as scale.
  [[nodiscard]] double distance_from(std::vector<double> point, std::int64_t node) const;
  /// In the unit ball.
  [[nodiscard]] double norm(std::int64_t node) const;
  /// Whether another node, `cap`, is no farther from this one than the origin is.
  [[nodiscard]] bool is_in_cap(std::int64_t node, std::int64_t cap) const;
  /// Distances of all nodes from the origin of the unit ball, where curvature is −1.
  [[nodiscard]] std::vector<double> radii() const;
  /// A node's coordinates in the unit ball.
  [[nodiscard]] std::vector<double> point(std::int64_t node) const;
  /// What the search tree finds for a query, by a linear scan. It does not read `among` and
  /// `first`, and a Euclidean table takes no `limit`.
  [[nodiscard]] std::vector<search::Hit> scan(const search::Query& query) const;
  /// Nodes v with |u−v|² ≤ (1−|u|²)·limits[v], in the unit ball.
  [[nodiscard]] std::vector<std::int64_t> within(std::int64_t u,
                                                 const std::vector<double>& limits) const;
  /// (queries, k) nodes, nearest first, equally near ones by number; −1 where there are fewer.
  /// `inner`: only nodes of smaller norm.
  [[nodiscard]] IndexTensor nearest(const std::vector<std::int64_t>& queries, std::int64_t k,
                                    bool inner = false) const;

 private:
  Tensor narrow_;
  std::shared_ptr<Buffer> wide_;
  KernelOperand table_;
  double flat_scale_;  ///< what Euclidean tables are scaled by
  double radius_;
  bool flat_;
};

/// Whether a table lies on a GPU that orders its points in double, as fast as it can.
[[nodiscard]] bool is_ranked_on_gpu(const Tensor& narrow);

/// Rows of points of the unit ball in float32. What lies beyond the widest rim, where float32 ends,
/// comes to it: rounded as it is it could lie outside the ball.
[[nodiscard]] std::vector<float> rounded_points(std::span<const double> points, std::int64_t dim);

}  // namespace spiraltorch
