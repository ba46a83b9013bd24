// Distances from each query to its sampled rows of a table, from sums of differences in double.
#include "spiraltorch/geometry/sampled_dist.hpp"

#include <atomic>
#include <cmath>
#include <memory>
#include <vector>

#include "ops/sampled_pairs.hpp"
#include "spiraltorch/tensor/autograd.hpp"

namespace spiraltorch::geometry {
namespace {

// The largest κ‖x‖² on the hyperboloid at which ‖y − x‖² − (y₀ − x₀)² is accurate to float32
// precision, for a query x and a row y.
constexpr double kFarthestSampled = 1e8;
// The smallest ‖y − x‖²/‖x‖² at which a gradient of the form a·x + b·y is accurate to float32
// precision, for a query x and a row y.
constexpr double kClosest = 1e-16;

// A distance or its square, with its gradient.
struct PairDistance {
  double value;
  ops::PairSlopes slopes;
};

// `slope` is the derivative of `value` with respect to ‖y − x‖². `by_query` and `by_row` are the
// derivatives with respect to ‖x‖² and ‖y‖², divided by `slope`.
PairDistance with_slopes(double value, double slope, double by_query, double by_row) {
  return {value, {-2.0 * slope, 2.0 * slope * (1.0 + by_query), 2.0 * slope * (1.0 + by_row)}};
}

// A manifold, and whether its distances are squared.
struct PairMetric {
  double kappa;
  bool is_lorentz;
  bool squared;

  [[nodiscard]] PairDistance of(double query_norm, PairSums sums) const {
    if (sums.first == 0.0) return {};
    if (kappa == 0.0) {
      const double d = std::sqrt(sums.first);
      return with_slopes(squared ? sums.first : d, squared ? 1.0 : 0.5 / d, 0.0, 0.0);
    }
    const double gap = kappa * sums.first;
    const double xx = kappa * query_norm;
    const double yy = kappa * (query_norm + sums.second);
    if (is_lorentz) {
      const double x0 = std::sqrt(1.0 + xx);
      const double y0 = std::sqrt(1.0 + yy);
      const double rise = kappa * sums.second / (x0 + y0);
      return from_sinh(0.25 * (gap - rise * rise), 0.25, rise / x0, -rise / y0);
    }
    const double scale = 1.0 / ((1.0 - xx) * (1.0 - yy));
    return from_sinh(gap * scale, scale, gap / (1.0 - xx), gap / (1.0 - yy));
  }

  // Returns d = (2/√κ)·asinh(√u). `by_gap` is the derivative of u with respect to κ‖y − x‖².
  [[nodiscard]] PairDistance from_sinh(double u, double by_gap, double by_query,
                                       double by_row) const {
    const double root = std::sqrt(u * (1.0 + u));
    const double d = std::log1p(2.0 * (u + root)) / std::sqrt(kappa);
    const double slope = std::sqrt(kappa) * by_gap / root;
    return with_slopes(squared ? d * d : d, squared ? 2.0 * d * slope : slope, by_query, by_row);
  }
};

Tensor dist_of_copies(const ops::SampledPairs& pairs, const Manifold& manifold, bool squared) {
  const auto [x, y] = pairs.copies();
  if (const auto* ball = std::get_if<PoincareBall>(&manifold)) return ball->dist(x, y, squared);
  if (const auto* lorentz = std::get_if<Lorentz>(&manifold)) return lorentz->dist(x, y, squared);
  return squared ? (x - y).pow(2.0).sum(Axis::cols) : (x - y).norm(Axis::cols);
}

}  // namespace

Tensor sampled_dist(const Tensor& queries, const Tensor& table, const IndexTensor& rows,
                    const Manifold& manifold, bool squared) {
  spiraltorch::detail::check_matrices("sampled_dist", queries, table, rows);
  const bool is_lorentz = std::holds_alternative<Lorentz>(manifold);
  const ops::SampledPairs pairs("sampled_dist", queries, table, rows, is_lorentz ? 1 : 0);
  spiraltorch::detail::check_same_manifold("sampled_dist", table, manifold);
  const auto gathered = [&] {
    return dist_of_copies(pairs, manifold, squared).reshape(rows.rows(), rows.cols());
  };
  if (!pairs.is_on_host() || table.cols() < 2) return gathered();

  // The derivatives are computed with the distances, and saved if a backward pass may follow.
  const PairMetric metric{-curvature_of(manifold), is_lorentz, squared};
  const double farthest = is_lorentz ? kFarthestSampled : std::pow(ball_edge(rim_of(manifold)), 2);
  const auto slopes = std::make_shared<std::vector<ops::PairSlopes>>(
      is_recorded({&queries, &table}) ? static_cast<std::size_t>(rows.size()) : 0);
  const Tensor out = Tensor::empty(rows.rows(), rows.cols());
  float* values = ops::elements_of(out);
  std::atomic<bool> is_regular = true;
  pairs.visit(true, [&](std::int64_t i, double norm, std::span<const PairSums> sums) {
    auto e = static_cast<std::size_t>(i) * sums.size();
    for (const PairSums& pair : sums) {
      const bool is_inside = metric.kappa * norm <= farthest &&  // false for NaN
                             metric.kappa * (norm + pair.second) <= farthest;
      if (!is_inside || (pair.first > 0.0 && pair.first < kClosest * norm)) is_regular = false;
      const PairDistance found = metric.of(norm, pair);
      if (!slopes->empty()) (*slopes)[e] = found.slopes;
      values[e++] = static_cast<float>(found.value);
    }
  });
  if (!is_regular) return gathered();

  return pairs.recorded(out, [slopes](const float* g, std::span<ops::PairSlopes> scaled) {
    for (std::size_t e = 0; e < scaled.size(); ++e) {
      const ops::PairSlopes& unit = (*slopes)[e];
      scaled[e] = {g[e] * unit.cross, g[e] * unit.query, g[e] * unit.row};
    }
  });
}

}  // namespace spiraltorch::geometry
