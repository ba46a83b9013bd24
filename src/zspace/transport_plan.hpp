// Entropic optimal transport from several densities to one.
#pragma once

#include <deque>
#include <vector>

#include "zspace/transport_cells.hpp"

namespace spiraltorch::zspace {

/// Returns the logarithms of masses, with `kEmpty` for 0.
[[nodiscard]] Numbers logarithms(Numbers masses);

/// Plans that move the cell x of source u to z in proportion to exp(g_u(z) − |x − z|²/ε). The
/// potentials g_u minimise the convex semi-dual problem (Cuturi & Peyré 2016), so that all sources
/// arrive as one density. The method is L-BFGS with Sinkhorn's step as its preconditioner.
class TransportPlan {
 public:
  /// To the barycenter of `densities`, whose `factors` sum to 1. `margin` leaves room for its blur.
  /// Solving advances the current `LongCall` by `units`.
  TransportPlan(const TransportCells& cells, const std::vector<const Numbers*>& densities,
                Numbers factors, std::int64_t margin, std::int64_t units);
  /// From one density to another.
  TransportPlan(const TransportCells& cells, const Numbers& from, const Numbers& to,
                std::int64_t units);

  /// Lowers ε step by step down to `epsilon`, and returns the plans' mean squared distance.
  double solve_at(double epsilon);
  /// Lowers ε until the mean squared distance is within 1% of the least, and returns it.
  double solve_exactly();

  [[nodiscard]] const Region& target() const { return target_; }
  /// The mass that arrives at each cell of `target()`.
  [[nodiscard]] const Numbers& arrived() const { return now_.arrived; }
  /// Between two densities on a grid: the part of the mass at one cell that goes to another.
  [[nodiscard]] double share(std::size_t from, std::size_t to) const;
  /// For images: the mean coordinate, over all sources, from which each cell's mass comes.
  [[nodiscard]] Numbers mean_origins(std::size_t axis) const;

 private:
  // The sources' potentials and gradients stand one after the other, each times √factor.
  struct Point {
    Numbers potentials, gradient;
    Numbers arrived, step_sizes;  // of each target cell
    double value = 0.0;
    double error = 0.0;  // the unmatched mass
  };
  struct Secant {
    Numbers step, change;
    double curvature;
  };
  void add_source(const Numbers& density);
  [[nodiscard]] Numbers attraction(const Numbers& potentials, std::size_t u) const;
  [[nodiscard]] Point evaluate(Numbers potentials) const;
  void compare(const std::vector<Numbers>& logs, Point& point) const;
  [[nodiscard]] Numbers direction(const std::deque<Secant>& history) const;
  [[nodiscard]] bool search(std::deque<Secant>& history);
  void descend(double epsilon, double last);
  void report(double fraction);
  [[nodiscard]] double dual(double sharpness) const;

  static constexpr double kLeastExtent = 1e-100;  // stands for 0, where all cells coincide
  const TransportCells& cells_;
  std::int64_t units_;
  std::int64_t reported_ = 0;
  Numbers factors_;
  std::vector<Region> sources_;
  std::vector<Numbers> masses_, log_masses_;
  Region target_;
  Numbers wanted_, log_wanted_;   // the target's mass; none for a barycenter
  double extent_ = kLeastExtent;  // the largest of the sources' and the target's
  double epsilon_ = 0.0;
  double tolerance_ = 0.0;  // for the unmatched mass
  double cost_ = 0.0;       // the mean squared distance at the last ε
  Point now_;
};

}  // namespace spiraltorch::zspace
