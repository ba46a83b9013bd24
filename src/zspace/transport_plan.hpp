// Entropic optimal transport from several densities to one.
#pragma once

#include <deque>
#include <optional>
#include <vector>

#include "zspace/sparse_kernel.hpp"
#include "zspace/transport_cells.hpp"

namespace spiraltorch::zspace {

/// Transport plans that move the mass exp(f_u(x) + g_u(z) − |x − z|²/ε) from cell x of source u to
/// target cell z. The unknowns are the potentials f_u on the cells with mass. The potentials g_u
/// are then chosen so that all sources produce the same target density; for a barycenter that is a
/// geometric mean (Benamou et al. 2015). The f_u minimise the convex semi-dual problem (Cuturi &
/// Peyré 2016), by L-BFGS with Sinkhorn's step as its preconditioner.
class TransportPlan {
 public:
  /// Creates plans to the barycenter of `densities` on `supports`, whose `factors` sum to 1.
  /// `margin` leaves room for its blur. Solving advances the current `LongCall` by `units`.
  TransportPlan(const TransportCells& cells, const std::vector<const Numbers*>& densities,
                std::vector<Region> supports, Numbers factors, std::int64_t margin,
                std::int64_t units);
  /// Creates a plan from one density to another.
  TransportPlan(const TransportCells& cells, const Numbers& from, const Numbers& to,
                std::int64_t units);

  /// Lowers ε step by step down to `epsilon`, and returns the plans' mean squared distance.
  double solve_at(double epsilon);
  /// Lowers ε until the mean squared distance is within 1% of the optimum, and returns it.
  double solve_exactly();

  [[nodiscard]] const Region& target() const { return target_; }
  /// The mass that arrives at each cell of `target()`.
  [[nodiscard]] Numbers arrived() const;
  /// The mean squared distance of each source's plan.
  [[nodiscard]] const Numbers& costs() const { return costs_; }
  /// Returns the fraction of the mass at cell `from` that moves to cell `to`, for two densities on
  /// a grid.
  [[nodiscard]] double share(std::size_t from, std::size_t to) const;
  /// For images, returns for each target cell the mean coordinate along `axis` that its mass comes
  /// from, over all sources.
  [[nodiscard]] Numbers mean_origins(std::size_t axis) const;

 private:
  struct Source {
    Region region;
    Numbers masses, log_masses;
    std::vector<std::size_t> used;       // the region's cells with mass
    std::size_t first;                   // the index of the source's first unknown
    std::optional<SparseKernel> kernel;  // if set, replaces the dense sums
  };
  struct Point {
    // One number for each unknown. A potential is f_u minus the logarithm of the cell's mass.
    Numbers potentials, gradient, step_sizes;
    Numbers log_ratios;                // ln(mass that a cell sends / its mass)
    std::vector<Numbers> attractions;  // the target-side potential g_u of each source
    Numbers log_density;               // the target's log density
    double value = 0.0;
    double error = 0.0;  // the unmatched mass
  };
  struct Secant {
    Numbers step, change;
    double curvature;
  };
  void add_source(Region support, const Numbers& density, bool keeps_box);
  [[nodiscard]] Numbers supply(const Numbers& potentials, std::size_t u) const;
  [[nodiscard]] Numbers to_target(Numbers in, std::size_t u) const;
  [[nodiscard]] Numbers to_source(Numbers in, std::size_t u) const;
  [[nodiscard]] Point evaluate(Numbers potentials) const;
  void compare(std::size_t u, double log_total, Point& point) const;
  [[nodiscard]] Numbers direction(const std::deque<Secant>& history) const;
  [[nodiscard]] bool search(std::deque<Secant>& history);
  bool converge(double last);
  [[nodiscard]] bool prune();
  void predict();
  void descend(double epsilon, double last);
  void report(double fraction);
  [[nodiscard]] Numbers duals(double sharpness) const;

  static constexpr double kLeastExtent = 1e-100;  // replaces 0 if all cells coincide
  const TransportCells& cells_;
  std::int64_t units_;
  std::int64_t reported_ = 0;
  Numbers factors_;
  std::vector<Source> sources_;
  Region target_;
  Numbers wanted_, log_wanted_;   // the target's mass; empty for a barycenter
  double extent_ = kLeastExtent;  // the largest extent of the sources and the target
  double epsilon_ = 0.0;
  double accuracy_ = 0.01;  // the fraction of the cost that unmatched mass may change
  double tolerance_ = 0.0;  // the limit on unmatched mass
  double cost_ = 0.0;       // the mean squared distance at the last ε
  Numbers costs_;           // each source's mean squared distance at the last ε
  Point now_;
  Numbers former_;  // the potentials at the previous ε, rescaled to the current ε
  int descents_ = 0;
};

}  // namespace spiraltorch::zspace
