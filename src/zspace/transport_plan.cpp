#include "zspace/transport_plan.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <numeric>
#include <utility>

#include "base/long_call.hpp"
#include "spiraltorch/base/interrupt.hpp"

namespace spiraltorch::zspace {
namespace {

constexpr double kNarrower = 3.0;  // the ratio of one ε to the next
constexpr std::size_t kHistory = 6;
constexpr int kMostSteps = 1000;      // at one ε
constexpr double kOverRelaxed = 2.0;  // the longest multiple of Sinkhorn's step that is stable

double dot(const Numbers& a, const Numbers& b) {
  return std::transform_reduce(a.begin(), a.end(), b.begin(), 0.0);
}

Numbers plus(Numbers a, double factor, const Numbers& b) {
  for (std::size_t i = 0; i < a.size(); ++i) a[i] += factor * b[i];
  return a;
}

Numbers on_region(const Numbers& density, const Region& region) {
  Numbers out;
  for (const std::size_t cell : region.cells) out.push_back(density[cell]);
  const double mass = std::reduce(out.begin(), out.end());
  for (double& v : out) v /= mass;
  return out;
}

}  // namespace

Numbers logarithms(Numbers masses) {
  for (double& v : masses) v = v > 0 ? std::log(v) : kEmpty;
  return masses;
}

TransportPlan::TransportPlan(const TransportCells& cells,
                             const std::vector<const Numbers*>& densities, Numbers factors,
                             std::int64_t margin, std::int64_t units)
    : cells_(cells), units_(units), factors_(std::move(factors)) {
  for (const Numbers* density : densities) add_source(*density);
  target_ = cells.between(sources_, factors_, margin);
}

TransportPlan::TransportPlan(const TransportCells& cells, const Numbers& from, const Numbers& to,
                             std::int64_t units)
    : cells_(cells),
      units_(units),
      factors_{1.0},
      target_(cells.destination(to)),
      wanted_(on_region(to, target_)),
      log_wanted_(logarithms(wanted_)),
      extent_(std::max(cells.extent(target_), kLeastExtent)) {
  add_source(from);
}

void TransportPlan::add_source(const Numbers& density) {
  sources_.push_back(cells_.support(density));
  masses_.push_back(on_region(density, sources_.back()));
  log_masses_.push_back(logarithms(masses_.back()));
  cost_ = extent_ = std::max(extent_, cells_.extent(sources_.back()));
}

// g_u, which includes the logarithm of a given target's mass.
Numbers TransportPlan::attraction(const Numbers& potentials, std::size_t u) const {
  Numbers out = log_wanted_;
  out.resize(target_.cells.size());
  const double scale = 1.0 / std::sqrt(factors_[u]);
  for (std::size_t z = 0; z < out.size(); ++z) out[z] += scale * potentials[u * out.size() + z];
  return out;
}

TransportPlan::Point TransportPlan::evaluate(Numbers potentials) const {
  check_interrupt();
  Point out;
  std::vector<Numbers> logs;  // of the mass that each source brings to each cell
  for (std::size_t u = 0; u < sources_.size(); ++u) {
    const Numbers g = attraction(potentials, u);
    const Numbers sums = cells_.soft_sums(g, target_, sources_[u], 1.0 / epsilon_);
    out.value += factors_[u] * dot(masses_[u], sums);
    Numbers sent = plus(log_masses_[u], -1.0, sums);
    logs.push_back(
        plus(cells_.soft_sums(std::move(sent), sources_[u], target_, 1.0 / epsilon_), 1.0, g));
  }
  out.value -= dot(wanted_, potentials);
  out.potentials = std::move(potentials);
  compare(logs, out);
  return out;
}

// Finds the gradient, and the step sizes that turn it into Sinkhorn's step.
void TransportPlan::compare(const std::vector<Numbers>& logs, Point& point) const {
  constexpr double kTiny = 1e-9;      // keeps the ratio defined where all sources agree
  constexpr double kNothing = -70.0;  // logarithm of a mass that is too small to matter
  const std::size_t n = target_.cells.size();
  // Cells that hold too little to matter take shorter steps, or they would overshoot.
  const double least = 3.0 * tolerance_ / static_cast<double>(n);
  point.gradient.resize(point.potentials.size());
  point.arrived.resize(n);
  point.step_sizes.resize(n);
  Numbers brought(logs.size());
  for (std::size_t z = 0; z < n; ++z) {
    double mean_log = 0.0;
    for (std::size_t u = 0; u < logs.size(); ++u) {
      brought[u] = logs[u][z] > kNothing ? std::exp(logs[u][z]) : 0.0;
      point.arrived[z] += factors_[u] * brought[u];
      mean_log += factors_[u] * logs[u][z];
    }
    const double goal = wanted_.empty() ? point.arrived[z] : wanted_[z];
    const double log_goal = wanted_.empty() ? mean_log : log_wanted_[z];
    double difference = kTiny * goal;
    double log_difference = kTiny;
    for (std::size_t u = 0; u < logs.size(); ++u) {
      point.gradient[u * n + z] = std::sqrt(factors_[u]) * (brought[u] - goal);
      point.error += factors_[u] * std::abs(brought[u] - goal);
      difference = std::max(difference, std::abs(brought[u] - goal));
      log_difference = std::max(log_difference, std::abs(logs[u][z] - log_goal));
    }
    point.step_sizes[z] = kOverRelaxed * log_difference / (difference + least * log_difference);
  }
}

// The two loops of L-BFGS (Nocedal 1980). The result points uphill.
Numbers TransportPlan::direction(const std::deque<Secant>& history) const {
  Numbers out = now_.gradient;
  Numbers parts;
  for (const Secant& s : history) {
    parts.push_back(dot(s.step, out) / s.curvature);
    out = plus(std::move(out), -parts.back(), s.change);
  }
  const std::size_t n = now_.step_sizes.size();
  for (std::size_t first = 0; first < out.size(); first += n) {
    for (std::size_t z = 0; z < n; ++z) out[first + z] *= now_.step_sizes[z];
  }
  for (std::size_t k = history.size(); k-- > 0;) {
    const double back = dot(history[k].change, out) / history[k].curvature;
    out = plus(std::move(out), parts[k] - back, history[k].step);
  }
  return out;
}

// Takes one step that meets Wolfe's conditions, if there is one. Long steps carry mass between
// shapes that lie far apart, where Sinkhorn's iteration stalls.
bool TransportPlan::search(std::deque<Secant>& history) {
  constexpr int kMostTrials = 25;
  const Numbers up = direction(history);
  const double slope = dot(up, now_.gradient);
  const double rounding = 1e-12 * (1.0 + std::abs(now_.value) + extent_ / epsilon_);
  double low = 0.0;
  double high = std::numeric_limits<double>::infinity();
  double length = 1.0;
  for (int trial = 0; trial < kMostTrials && slope > 0; ++trial) {
    Point next = evaluate(plus(now_.potentials, -length, up));
    const double left = dot(up, next.gradient);
    if (!(next.value <= now_.value - 1e-4 * length * slope + rounding)) {
      high = length;
    } else if (left > 0.95 * slope) {
      low = length;
    } else {
      history.push_front({plus(next.potentials, -1.0, now_.potentials),
                          plus(next.gradient, -1.0, now_.gradient), length * (slope - left)});
      if (history.size() > kHistory) history.pop_back();
      now_ = std::move(next);
      return true;
    }
    length = std::isinf(high) ? 4.0 * length : low + 0.3 * (high - low);
  }
  return false;
}

// Solves for an ε, starting from the last one's potentials. `last` is the ε expected at the end.
void TransportPlan::descend(double epsilon, double last) {
  now_.potentials.resize(sources_.size() * target_.cells.size());
  for (double& v : now_.potentials) v *= epsilon_ / epsilon;
  epsilon_ = epsilon;

  // Unmatched mass may change the cost by 1% if it has far to go. Large problems settle for more.
  const double size = 1e-6 * static_cast<double>(target_.cells.size());
  tolerance_ = std::clamp(0.01 * cost_ / extent_, std::min(1e-4, size * size), 2e-3);
  now_ = evaluate(std::move(now_.potentials));
  const double first_error = now_.error;
  std::deque<Secant> history;
  for (int step = 0; step < kMostSteps && now_.error > tolerance_; ++step) {
    const double left = std::log(now_.error / tolerance_) / std::log(first_error / tolerance_);
    report(0.9 * std::sqrt(last / epsilon / std::pow(kNarrower, left)));  // steps grow as 1/√ε
    if (search(history)) continue;
    if (history.empty()) break;
    history.clear();
  }

  // The derivative of s·dual(s) at 1 is the cost, corrected to first order for unmatched mass.
  constexpr double kBy = 0.01;
  const double rise = (1.0 + kBy) * dual(1.0 + kBy) - (1.0 - kBy) * dual(1.0 - kBy);
  cost_ = std::max(0.0, rise / (2.0 * kBy));
}

void TransportPlan::report(double fraction) {
  const auto done =
      static_cast<std::int64_t>(std::min(fraction, 1.0) * static_cast<double>(units_));
  LongCall::step(std::max(done, reported_) - reported_);
  reported_ = std::max(done, reported_);
}

// The dual objective of the present potentials for ε/sharpness: a lower bound on the least cost.
double TransportPlan::dual(double sharpness) const {
  double sum = 0.0;
  for (std::size_t u = 0; u < sources_.size(); ++u) {
    Numbers g = attraction(now_.potentials, u);
    for (double& v : g) v *= sharpness;
    sum += dot(wanted_, g);
    sum -= factors_[u] *
           dot(masses_[u], cells_.soft_sums(g, target_, sources_[u], sharpness / epsilon_));
  }
  return sum * epsilon_ / sharpness;
}

double TransportPlan::solve_at(double epsilon) {
  const int scales = static_cast<int>(std::log(extent_ / epsilon) / std::log(kNarrower));
  for (int k = scales - 1; k >= 0; --k) descend(epsilon * std::pow(kNarrower, k), epsilon);
  report(1.0);
  return cost_;
}

double TransportPlan::solve_exactly() {
  constexpr double kSharp = 16.0;
  // The gap between the cost and its lower bound. For a few cells, more digits cost little. A
  // small barycenter needs them, or a little distant mass would allow the rest to be blurred.
  const bool has_few = std::ranges::all_of(masses_, [](const Numbers& masses) {
    return std::ranges::count_if(masses, [](double mass) { return mass > 0; }) <= 16;
  });
  double gap = 8e-3;
  if (has_few && sources_.size() == 1)
    gap = 5e-4;
  else if (has_few && target_.cells.size() <= 2048)
    gap = 1e-5;
  const double zero = std::max(1e-12 * extent_, gap * cells_.resolution() / 8.0);
  for (double epsilon = extent_ / kNarrower;; epsilon /= kNarrower) {
    descend(epsilon, std::max(zero, gap * cost_ / kNarrower));
    const double lower = std::max(0.0, dual(kSharp));
    if (cost_ - lower < std::max(zero, gap * lower) || epsilon < std::max(zero, 0.01 * gap * lower))
      break;
  }
  report(1.0);
  return cost_;
}

double TransportPlan::share(std::size_t from, std::size_t to) const {
  Numbers g = attraction(now_.potentials, 0);
  const Numbers all = cells_.soft_sums(g, target_, sources_[0], 1.0 / epsilon_);
  for (std::size_t z = 0; z < g.size(); ++z) g[z] = target_.cells[z] == to ? g[z] : kEmpty;
  const Numbers one = cells_.soft_sums(g, target_, sources_[0], 1.0 / epsilon_);
  const auto x = static_cast<std::size_t>(std::ranges::find(sources_[0].cells, from) -
                                          sources_[0].cells.begin());
  return x < all.size() ? std::exp(one[x] - all[x]) : 0.0;
}

// The mean is the derivative of a soft sum whose terms are tilted by the coordinate.
Numbers TransportPlan::mean_origins(std::size_t axis) const {
  constexpr double kTilt = 1e-3;
  Numbers out(target_.cells.size(), 0.0);
  for (std::size_t u = 0; u < sources_.size(); ++u) {
    const Region& source = sources_[u];
    const Numbers sums =
        cells_.soft_sums(attraction(now_.potentials, u), target_, source, 1.0 / epsilon_);
    Numbers coordinates;
    for (std::int64_t x = 0; x < std::ssize(sums); ++x) {
      const auto [row, col] = std::div(x, source.box[1].count);
      coordinates.push_back(static_cast<double>(source.box[axis].first + (axis == 0 ? row : col)));
    }
    for (const double tilt : {kTilt, -kTilt}) {
      const Numbers sent = plus(plus(log_masses_[u], -1.0, sums), tilt, coordinates);
      out = plus(std::move(out), 0.5 * factors_[u] / tilt,
                 cells_.soft_sums(sent, source, target_, 1.0 / epsilon_));
    }
  }
  return out;
}

}  // namespace spiraltorch::zspace
