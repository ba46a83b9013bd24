#include "zspace/transport_plan.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>

namespace spiraltorch::zspace {
namespace {

constexpr double kNarrower = 0.35;       // of ε, from one scale to the next
constexpr double kEnoughBetween = 3e-3;  // unmatched mass at which the next scale begins
constexpr std::size_t kMostBetween = 30;
// Cells with positions get a far smaller ε than grids, at which potentials hardly move: the wider
// scales must be solved more closely.
constexpr std::size_t kCloserWithPositions = 10;

}  // namespace

TransportPlan::TransportPlan(const SoftCosts& costs, const std::vector<Numbers>& masses,
                             const Numbers& factors)
    : costs_(costs), masses_(masses), factors_(factors), direct_(factors.empty()) {
  for (const Numbers& mass : masses) {
    log_masses_.emplace_back(mass.size());
    std::transform(mass.begin(), mass.end(), log_masses_.back().begin(),
                   [](double m) { return m > 0 ? std::log(m) : kEmpty; });
    potentials_.emplace_back(mass.size(), 0.0);
  }
  log_a_ = log_masses_;
  reached_.resize(masses.size());
}

// ln of the mass that each cell of u gives over the mass that it has.
void TransportPlan::ratio(std::size_t u, Numbers& out) const {
  if (direct_) {
    costs_.sum(log_a_[1 - u], 1.0 / epsilon_, out);
  } else {
    Numbers others(masses_[u].size(), 0.0);
    for (std::size_t v = 0; v < reached_.size(); ++v) {
      if (v == u) continue;
      for (std::size_t i = 0; i < others.size(); ++i) others[i] += reached_[v][i];
    }
    costs_.sum(others, factors_[u] / epsilon_, out);
  }
  for (std::size_t i = 0; i < out.size(); ++i) out[i] += potentials_[u][i];
}

void TransportPlan::move(std::size_t u, const Numbers& by, double factor) {
  for (std::size_t i = 0; i < by.size(); ++i) {
    if (masses_[u][i] > 0) potentials_[u][i] -= factor * by[i];
    log_a_[u][i] = log_masses_[u][i] + potentials_[u][i];
  }
  if (!direct_) costs_.sum(log_a_[u], factors_[u] / epsilon_, reached_[u]);
}

// One round of projections; the mass that was not matched before.
double TransportPlan::step() {
  double most = 0.0;
  Numbers by;
  for (std::size_t u = 0; u < masses_.size(); ++u) {
    ratio(u, by);
    double off = 0.0;
    for (std::size_t i = 0; i < by.size(); ++i) {
      if (masses_[u][i] > 0) off += masses_[u][i] * std::abs(std::expm1(std::min(by[i], 50.0)));
    }
    most = std::max(most, off);
    move(u, by, relaxation_);
  }
  return most;
}

std::vector<TransportPlan::Numbers> TransportPlan::potentials() const {
  std::vector<Numbers> out = potentials_;
  for (Numbers& potential : out) {
    for (double& v : potential) v *= epsilon_;
  }
  return out;
}

// The best over-relaxation for the rate at which errors fall under the present one (Young 1954;
// for transport, Thibault et al. 2021).
double TransportPlan::relaxed(const std::vector<double>& errors) const {
  constexpr std::size_t kSpan = 5;
  const double last = errors.back();
  const double rate = relaxation_ == 1.0
                          ? last / errors[errors.size() - 2]
                          : std::pow(last / errors[errors.size() - 1 - kSpan], 1.0 / kSpan);
  double squared = std::min(rate, 0.9995);
  if (relaxation_ > 1.0) {
    if (squared <= relaxation_ - 1.0 + 1e-3) return relaxation_;
    const double sum = squared + relaxation_ - 1.0;
    squared = sum * sum / (relaxation_ * relaxation_ * squared);
  }
  return std::min(most_relaxation_, 2.0 / (1.0 + std::sqrt(1.0 - std::min(squared, 0.9998))));
}

// Steps at the present ε. Where over-relaxation does not pay, it is taken back and bounded.
void TransportPlan::settle(double enough, std::size_t most) {
  constexpr std::size_t kEvery = 10;
  relaxation_ = 1.0;
  most_relaxation_ = 2.0;
  std::vector<double> errors;
  std::vector<Numbers> retained;
  double error_kept = 0.0;
  while (errors.size() < most) {
    errors.push_back(step());
    if (errors.back() < enough) return;
    if (errors.size() % kEvery != 6) continue;
    if (!retained.empty() && !(errors.back() < error_kept)) {
      most_relaxation_ = 1.0 + 0.5 * (relaxation_ - 1.0);
      relaxation_ = 1.0;
      potentials_ = retained;
      refresh();
      continue;
    }
    // Where errors stand still, potentials have far to go: the mass left over gets a plan of its
    // own.
    const double before = errors[errors.size() - 5];
    if (relaxation_ == 1.0 && std::abs(errors.back() - before) < 1e-3 * before) return;
    retained = potentials_;
    error_kept = errors.back();
    relaxation_ = relaxed(errors);
  }
}

void TransportPlan::refresh() {
  const Numbers none(masses_[0].size(), 0.0);
  for (std::size_t u = 0; u < masses_.size(); ++u) move(u, none, 0.0);
}

void TransportPlan::solve(double first, double last, double enough) {
  const auto cells = static_cast<double>(masses_[0].size());
  const auto most = static_cast<std::size_t>(std::clamp(4e5 / cells, 60.0, 500.0));
  const std::size_t closer = costs_.is_grid() ? 1 : kCloserWithPositions;
  const auto rescale = [this](double factor) {
    for (Numbers& potential : potentials_) {
      for (double& v : potential) v *= factor;
    }
    refresh();
  };
  epsilon_ = std::max(first, last);
  rescale(1.0 / epsilon_);
  while (epsilon_ > last) {
    settle(kEnoughBetween / static_cast<double>(closer), std::min(most, kMostBetween * closer));
    const double next = std::max(last, kNarrower * epsilon_);
    const double factor = epsilon_ / next;
    epsilon_ = next;
    rescale(factor);
  }
  settle(enough, most);
}

std::vector<TransportPlan::Numbers> TransportPlan::trim() {
  Numbers by;
  for (std::size_t u = 0; u < masses_.size(); ++u) {
    ratio(u, by);
    for (double& v : by) v = std::max(0.0, v);
    move(u, by, 1.0);
  }
  std::vector<Numbers> left = masses_;
  for (std::size_t u = 0; u < masses_.size(); ++u) {
    ratio(u, by);
    for (std::size_t i = 0; i < by.size(); ++i) {
      left[u][i] = masses_[u][i] > 0 ? -masses_[u][i] * std::expm1(std::min(0.0, by[i])) : 0.0;
    }
  }
  return left;
}

void transport_all(const SoftCosts& costs, std::vector<std::vector<double>> masses,
                   const TransportTask& task,
                   const std::function<void(const TransportPlan&, double)>& visit) {
  constexpr int kMostParts = 8;
  double share = 1.0;
  for (int part = 0; part < kMostParts && share > task.enough; ++part) {
    TransportPlan plan(costs, masses, task.factors);
    const bool started = part == 0 && task.start;
    if (started) plan.start(*task.start);
    // The last part takes a kernel so wide that it matches all.
    plan.solve(started ? task.started_at : costs.farthest(),
               part + 1 < kMostParts ? task.epsilon : costs.farthest(),
               std::min(kEnoughBetween, task.enough / share));
    std::vector<std::vector<double>> left = plan.trim();
    const double rest = std::accumulate(left[0].begin(), left[0].end(), 0.0);
    visit(plan, share * (1.0 - rest));
    share *= rest;
    if (!(rest > 0)) break;
    for (std::vector<double>& mass : left) {
      const double sum = std::accumulate(mass.begin(), mass.end(), 0.0);
      if (!(sum > 0)) return;
      for (double& v : mass) v /= sum;
    }
    masses = std::move(left);
  }
}

}  // namespace spiraltorch::zspace
