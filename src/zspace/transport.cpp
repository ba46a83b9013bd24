#include "zspace/transport.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>

namespace spiraltorch::zspace {
namespace {

// Walks along a density's quantile function: cell i is the interval [i − ½, i + ½], evenly filled.
class Quantiles {
 public:
  explicit Quantiles(const std::vector<double>& shares) : shares_(shares) { settle(); }

  /// The mass up to the end of the present cell.
  [[nodiscard]] double end() const { return end_; }
  /// The place where the mass `t` of this cell is reached.
  [[nodiscard]] double at(double t) const {
    const double part = (t - begin_) / shares_[cell_];
    return static_cast<double>(cell_) - 0.5 + std::clamp(part, 0.0, 1.0);
  }
  /// On to the next cell that holds something; false after the last one.
  bool next() {
    begin_ = end_;
    ++cell_;
    settle();
    return cell_ < shares_.size();
  }

 private:
  void settle() {
    while (cell_ < shares_.size() && !(begin_ + shares_[cell_] > begin_)) ++cell_;
    if (cell_ < shares_.size()) end_ = begin_ + shares_[cell_];
  }
  const std::vector<double>& shares_;
  std::size_t cell_ = 0;
  double begin_ = 0.0;
  double end_ = 0.0;
};

// Rounding would leak a trace of mass into the next cell.
double snapped(double position) {
  const double border = std::floor(position) + 0.5;
  return std::abs(position - border) < 1e-9 ? border : position;
}

// Spreads mass evenly over [from, to].
void deposit(std::vector<double>& density, double mass, double from, double to) {
  const double last = static_cast<double>(density.size() - 1);
  const auto cell = [last](double x) {
    return static_cast<std::size_t>(std::clamp(std::floor(x + 0.5), 0.0, last));
  };
  from = snapped(from);
  to = snapped(to);
  if (!(to > from)) {
    density[cell(0.5 * (from + to))] += mass;
    return;
  }
  for (std::size_t i = cell(from); i <= cell(to); ++i) {
    const double centre = static_cast<double>(i);
    const double covered = std::min(to, centre + 0.5) - std::max(from, centre - 0.5);
    density[i] += mass * std::max(0.0, covered) / (to - from);
  }
}

// On a line the optimal plans are monotone, so that the barycenter's quantile function is the mean
// of the densities' (Agueh & Carlier 2011, section 6.1).
// The exact barycenter in one dimension, by averaging quantile functions.
TransportStage line_barycenter(const std::vector<std::vector<double>>& shares,
                               const std::vector<double>& shares_of_stage,
                               const std::vector<double>& weights) {
  const std::size_t count = shares.size();
  std::vector<Quantiles> walks(shares.begin(), shares.end());
  TransportStage out{std::vector<double>(shares[0].size(), 0.0), 0.0};
  std::vector<double> from(count);
  std::vector<double> to(count);
  bool more = true;
  for (double t = 0.0; more;) {
    double end = walks[0].end();
    for (const Quantiles& walk : walks) end = std::min(end, walk.end());
    double mean_from = 0.0;
    double mean_to = 0.0;
    for (std::size_t u = 0; u < count; ++u) {
      from[u] = walks[u].at(t);
      to[u] = walks[u].at(end);
      mean_from += shares_of_stage[u] * from[u];
      mean_to += shares_of_stage[u] * to[u];
    }
    const double mass = end - t;
    if (mass > 0) deposit(out.density, mass, mean_from, mean_to);
    for (std::size_t u = 0; u < count; ++u) {
      const double a = from[u] - mean_from;  // the distance is linear in between
      const double b = to[u] - mean_to;
      out.energy += weights[u] * mass * (a * a + a * b + b * b) / 3.0;
      if (walks[u].end() <= end) more = walks[u].next() && more;
    }
    t = end;
  }
  return out;
}

}  // namespace

std::vector<TransportStage> transport_stages(const TransportProblem& problem,
                                             std::span<const double> alphas) {
  const auto& weights = problem.weights;
  const double total = std::accumulate(weights.begin(), weights.end(), 0.0);
  const bool line = !problem.positions && (problem.shape.rows == 1 || problem.shape.cols == 1);
  std::optional<EntropicBarycenter> solver;
  if (!line) solver.emplace(problem);
  std::vector<TransportStage> out;
  for (const double alpha : alphas) {
    std::vector<double> mix(weights.size());
    for (std::size_t u = 0; u < mix.size(); ++u) {
      mix[u] = alpha * (weights[u] / total) + (u == 0 ? 1.0 - alpha : 0.0);
    }
    out.push_back(line ? line_barycenter(problem.shares, mix, weights) : solver->solve(mix));
  }
  return out;
}

}  // namespace spiraltorch::zspace
