// Multi-marginal Sinkhorn iterations in the log domain.
#pragma once

#include <functional>
#include <vector>

#include "zspace/soft_costs.hpp"

namespace spiraltorch::zspace {

constexpr double kEmpty = -1e200;  ///< stands for the logarithm of 0

/// Entropic transport between several masses and a free centre z: the plan is proportional to
/// Π_u exp(log_a_u(x_u) − factor_u·|x_u − z|²/ε). Without factors, between two masses:
/// exp(log_a_0(x) + log_a_1(y) − |x − y|²/ε).
class TransportPlan {
 public:
  using Numbers = std::vector<double>;
  TransportPlan(const SoftCosts& costs, const std::vector<Numbers>& masses, const Numbers& factors);

  /// Set the initial potentials, and get those of the solution, in units of the cost.
  void start(const std::vector<Numbers>& potentials) { potentials_ = potentials; }
  [[nodiscard]] std::vector<Numbers> potentials() const;
  /// Solves with ε-scaling, from `first` down to `last`, until the unmatched mass is below
  /// `enough`.
  void solve(double first, double last, double enough);
  /// Scales the plan down so that no cell gives more mass than it has. Returns the remaining
  /// masses.
  [[nodiscard]] std::vector<Numbers> trim();

  [[nodiscard]] const Numbers& log_a(std::size_t u) const { return log_a_[u]; }
  [[nodiscard]] double epsilon() const { return epsilon_; }

 private:
  void ratio(std::size_t u, Numbers& out) const;
  void move(std::size_t u, const Numbers& by, double factor);
  double step();
  void refresh();
  void settle(double enough, std::size_t most);
  [[nodiscard]] double relaxed(const std::vector<double>& errors) const;

  const SoftCosts& costs_;
  const std::vector<Numbers>& masses_;
  Numbers factors_;
  bool direct_;
  double epsilon_ = 1.0;
  double relaxation_ = 1.0;
  double most_relaxation_ = 2.0;
  std::vector<Numbers> log_masses_;
  std::vector<Numbers> potentials_;  // divided by ε
  std::vector<Numbers> log_a_;
  std::vector<Numbers> reached_;  // ln Σ_x a_u(x) exp(−factor_u |x − z|²/ε)
};

struct TransportTask {
  std::vector<double> factors;  ///< as in `TransportPlan`
  double epsilon;
  double enough;                                            ///< the tolerance for unmatched mass
  const std::vector<std::vector<double>>* start = nullptr;  ///< potentials of a similar task
  double started_at = 0.0;                                  ///< the ε of those potentials
};

/// Transports the masses in rounds, each of which moves what the last one left. `visit` gets each
/// plan and its fraction of the mass.
void transport_all(const SoftCosts& costs, std::vector<std::vector<double>> masses,
                   const TransportTask& task,
                   const std::function<void(const TransportPlan&, double)>& visit);

}  // namespace spiraltorch::zspace
