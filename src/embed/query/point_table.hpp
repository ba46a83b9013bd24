// Read access to an embedding's points in double, whatever their dtype and manifold: distances,
// norms, coordinates, and the linear scan for neighbours.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "base/lazy.hpp"
#include "embed/wide_points.hpp"
#include "search/query.hpp"
#include "spiraltorch/runtime/kernel.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch {

/// An embedding's points in double: from its float64 table if it has one, else from the float32
/// one. All methods but `table` and `nearest` need the points on the host.
class PointTable {
 public:
  /// `radius` is the ball's radius, which scales unit-ball distances. `flat` marks a Euclidean
  /// table.
  PointTable(const Tensor& narrow, const WidePoints& wide, double radius, bool flat);

  /// The table as a kernel operand. Euclidean points are scaled so near the origin that the ball is
  /// flat in double precision.
  [[nodiscard]] const KernelOperand& table() const noexcept { return table_; }
  /// The coordinates in row-major order, times `scale`.
  [[nodiscard]] std::vector<double> coordinates(double scale) const;
  /// Returns the points on the hyperboloid, with the time coordinate first.
  [[nodiscard]] std::vector<double> lorentz() const;

  [[nodiscard]] double distance(std::int64_t a, std::int64_t b) const;
  /// The distance from a point to a node. The point is in the ball of radius `radius`.
  [[nodiscard]] double distance_from(std::vector<double> point, std::int64_t node) const;
  /// A node's Euclidean norm in the unit ball.
  [[nodiscard]] double norm(std::int64_t node) const;
  /// Returns whether `node` lies in the cap of the node `cap`, that is, whether d(node, cap) ≤
  /// d(node, origin).
  [[nodiscard]] bool is_in_cap(std::int64_t node, std::int64_t cap) const;
  /// Distances of all nodes from the origin of the unit ball, where curvature is −1.
  [[nodiscard]] std::vector<double> radii() const;
  /// A node's coordinates in the unit ball.
  [[nodiscard]] std::vector<double> point(std::int64_t node) const;
  /// Answers a query by a linear scan, with the same result as the search tree. It ignores `among`
  /// and `first`, and a Euclidean table does not support `limit`.
  [[nodiscard]] std::vector<search::Hit> scan(const search::Query& query) const;
  /// Returns the nodes v with |u−v|² ≤ (1−|u|²)·limits[v], in unit-ball coordinates.
  [[nodiscard]] std::vector<std::int64_t> within(std::int64_t u,
                                                 const std::vector<double>& limits) const;
  /// Returns the neighbours in the shape (queries, k), nearest first, with ties broken by index and
  /// missing entries as −1. If `inner` is set, only nodes of smaller norm are returned.
  [[nodiscard]] IndexTensor nearest(const std::vector<std::int64_t>& queries, std::int64_t k,
                                    bool inner = false) const;

 private:
  Tensor narrow_;
  std::shared_ptr<Buffer> wide_;
  KernelOperand table_;
  double flat_scale_;  ///< the factor by which Euclidean tables are scaled
  double radius_;
  bool flat_;
};

/// Whether the table is on a GPU that has a kernel for its exact neighbour search.
[[nodiscard]] bool is_ranked_on_gpu(const Tensor& narrow);

/// Rounds points of the unit ball to float32. Points beyond float32's largest radius are clipped
/// first, since rounding could put them outside the ball.
[[nodiscard]] std::vector<float> rounded_points(std::span<const double> points, std::int64_t dim);

/// Caches what every query needs from an immutable table, so that only the first query reads the
/// whole table.
struct TableCache {
  Lazy<PointTable> places;             ///< the points on the host
  std::atomic<bool> is_finite{false};  ///< false: not checked yet
};

}  // namespace spiraltorch
