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
constexpr int kMostSteps = 1000;      // the limit for one value of ε
constexpr int kLastSteps = 50;        // fallback Sinkhorn steps after kMostSteps
constexpr double kOverRelaxed = 2.0;  // the longest multiple of Sinkhorn's step that is stable

double dot(const Numbers& a, const Numbers& b) {
  return std::transform_reduce(a.begin(), a.end(), b.begin(), 0.0);
}

Numbers plus(Numbers a, double factor, const Numbers& b) {
  for (std::size_t i = 0; i < a.size(); ++i) a[i] += factor * b[i];
  return a;
}

// ln Σ exp(logs)
double log_sum(Numbers logs) {
  const double top = std::ranges::max(logs);
  for (double& v : logs) {
    v -= top;
  }
  const Numbers terms = exponentials(std::move(logs));
  return top + std::log(std::reduce(terms.begin(), terms.end()));
}

Numbers on_region(const Numbers& density, const Region& region) {
  Numbers out;
  for (const std::size_t cell : region.cells) out.push_back(density[cell]);
  const double mass = std::reduce(out.begin(), out.end());
  for (double& v : out) v /= mass;
  return out;
}

}  // namespace

TransportPlan::TransportPlan(const TransportCells& cells,
                             const std::vector<const Numbers*>& densities,
                             std::vector<Region> supports, Numbers factors, std::int64_t margin,
                             std::int64_t units)
    : cells_(cells), units_(units), factors_(std::move(factors)) {
  target_ = cells.between(supports, factors_, margin);
  for (std::size_t u = 0; u < supports.size(); ++u) {
    add_source(std::move(supports[u]), *densities[u], margin > 0);  // `mean_origins` needs boxes
  }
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
  add_source(cells.support(from), from, false);
}

void TransportPlan::add_source(Region support, const Numbers& density, bool keeps_box) {
  cost_ = extent_ = std::max(extent_, cells_.extent(support));
  Source& source = sources_.emplace_back();
  source.region =
      keeps_box ? std::move(support) : cells_.listed(std::move(support), density, target_);
  source.masses = on_region(density, source.region);
  source.log_masses = logarithms(source.masses);
  for (std::size_t x = 0; x < source.masses.size(); ++x) {
    if (source.masses[x] > 0) {
      source.used.push_back(x);
    }
  }
  source.first = now_.potentials.size();
  now_.potentials.resize(source.first + source.used.size());
}

// Returns the potential f_u on all cells of the region of source u.
Numbers TransportPlan::supply(const Numbers& potentials, std::size_t u) const {
  const Source& source = sources_[u];
  Numbers out = source.log_masses;
  for (std::size_t k = 0; k < source.used.size(); ++k) {
    out[source.used[k]] += potentials[source.first + k];
  }
  return out;
}

// These two functions compute the log-sum-exps from source u to the target, and back.
Numbers TransportPlan::to_target(Numbers in, std::size_t u) const {
  const Source& source = sources_[u];
  return source.kernel ? source.kernel->to_columns(std::move(in))
                       : cells_.soft_sums(std::move(in), source.region, target_, 1.0 / epsilon_);
}

Numbers TransportPlan::to_source(Numbers in, std::size_t u) const {
  const Source& source = sources_[u];
  return source.kernel ? source.kernel->to_rows(std::move(in))
                       : cells_.soft_sums(std::move(in), target_, source.region, 1.0 / epsilon_);
}

TransportPlan::Point TransportPlan::evaluate(Numbers potentials) const {
  // Compute each source's mass at the target without its potential g_u, and the mean logarithm.
  Point out;
  std::vector<Numbers> brought;
  Numbers mean(target_.cells.size(), 0.0);
  for (std::size_t u = 0; u < sources_.size(); ++u) {
    check_interrupt();
    brought.push_back(to_target(supply(potentials, u), u));
    mean = plus(std::move(mean), factors_[u], brought.back());
  }

  // The potentials g_u rescale each source's mass to the target's density, up to a constant factor.
  const bool is_given = !wanted_.empty();
  const double log_total = is_given ? 0.0 : log_sum(mean);
  out.value = is_given ? dot(wanted_, mean) : log_total;
  out.log_density = is_given ? Numbers(log_wanted_) : std::move(mean);
  for (const Numbers& logs : brought) {
    out.attractions.push_back(plus(out.log_density, -1.0, logs));
  }
  for (double& v : out.log_density) {
    v -= log_total;
  }

  out.potentials = std::move(potentials);
  out.gradient.resize(out.potentials.size());
  out.step_sizes.resize(out.potentials.size());
  for (std::size_t u = 0; u < sources_.size(); ++u) {
    compare(u, log_total, out);
  }
  return out;
}

// Compares the mass that source u sends with the mass that it has. This gives the gradient, and the
// step sizes that turn the gradient into Sinkhorn's step.
void TransportPlan::compare(std::size_t u, double log_total, Point& point) const {
  constexpr double kTiny = 1e-9;  // keeps the ratio defined where both agree
  const Source& source = sources_[u];
  const Numbers sums = to_source(point.attractions[u], u);
  Numbers log_ratios(source.used.size());
  for (std::size_t k = 0; k < log_ratios.size(); ++k) {
    log_ratios[k] = point.potentials[source.first + k] + sums[source.used[k]] - log_total;
  }
  const Numbers ratios = exponentials(log_ratios);
  point.log_ratios.insert(point.log_ratios.end(), log_ratios.begin(), log_ratios.end());

  // Cells with negligible mass take shorter steps, or they would overshoot.
  const double least = 3.0 * tolerance_ / static_cast<double>(ratios.size());
  const double factor = factors_[u];
  for (std::size_t k = 0; k < ratios.size(); ++k) {
    const std::size_t i = source.first + k;
    const double mass = source.masses[source.used[k]];
    point.value -= factor * mass * point.potentials[i];
    point.gradient[i] = factor * mass * (ratios[k] - 1.0);
    point.error += std::abs(point.gradient[i]);

    const double difference = mass * std::max(kTiny, std::abs(ratios[k] - 1.0));
    const double log_difference = std::max(kTiny, std::abs(log_ratios[k]));
    point.step_sizes[i] =
        kOverRelaxed * log_difference / (factor * (difference + least * log_difference));
  }
}

// The two-loop recursion of L-BFGS (Nocedal 1980). The result is an ascent direction.
Numbers TransportPlan::direction(const std::deque<Secant>& history) const {
  Numbers out = now_.gradient;
  Numbers parts;
  for (const Secant& s : history) {
    parts.push_back(dot(s.step, out) / s.curvature);
    out = plus(std::move(out), -parts.back(), s.change);
  }
  for (std::size_t i = 0; i < out.size(); ++i) {
    out[i] *= now_.step_sizes[i];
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

// Takes steps until the unmatched mass is within the tolerance. `last` is the expected final ε.
// Returns false if the line search fails first.
bool TransportPlan::converge(double last) {
  const double first_error = now_.error;
  std::deque<Secant> history;
  bool has_moved = true;
  for (int step = 0; has_moved && step < kMostSteps && now_.error > tolerance_; ++step) {
    const double left = std::log(now_.error / tolerance_) / std::log(first_error / tolerance_);
    report(0.9 * std::sqrt(last / epsilon_ / std::pow(kNarrower, left)));  // steps grow as 1/√ε
    if (!search(history)) {
      has_moved = !history.empty();
      history.clear();
    }
  }

  // Unconverged long steps can leave mass on distant cells, which Sinkhorn steps remove.
  for (int step = 0; step < kLastSteps && now_.error > tolerance_; ++step) {
    now_ = evaluate(plus(now_.potentials, -1.0, now_.log_ratios));
  }
  return has_moved;
}

// Builds sparse kernels for the next ε, for the sources that are lists of cells. Returns whether
// any source has one.
bool TransportPlan::prune() {
  bool is_sparse = false;
  for (std::size_t u = 0; u < now_.attractions.size(); ++u) {
    Source& source = sources_[u];
    if (source.region.costs.rows.empty()) {
      continue;
    }
    // Use the plan's actual marginals, which may differ from the masses.
    const Numbers rows = supply(now_.potentials, u);
    const Numbers& columns = now_.attractions[u];
    const SparseKernel::Plan plan{rows, columns, 1.0 / epsilon_,
                                  plus(to_source(columns, u), 1.0, rows),
                                  plus(to_target(rows, u), 1.0, columns)};
    source.kernel = SparseKernel::of(source.region.costs, plan, kNarrower);
    is_sparse = is_sparse || source.kernel;
  }
  return is_sparse;
}

// Initialises the potentials for a new ε by linear extrapolation, in units of cost, from the last
// two values of ε. This saves up to half of the steps.
void TransportPlan::predict() {
  if (++descents_ == 1) {
    now_ = evaluate(now_.potentials);
    return;
  }

  // A full Sinkhorn step first corrects the cells of tiny mass, whose errors would grow otherwise.
  const Numbers solved = plus(now_.potentials, -1.0, now_.log_ratios);
  const Numbers unchanged = plus(Numbers(solved.size()), kNarrower, solved);
  now_ = evaluate(descents_ > 2 ? plus(plus(unchanged, 1.0, solved), -1.0, former_) : unchanged);
  former_ = unchanged;

  // Potentials can jump when a little distant mass begins to matter. Do not extrapolate a jump.
  if (descents_ > 2 && !(now_.error < 0.25)) {
    if (Point other = evaluate(unchanged); !(now_.value <= other.value)) {
      now_ = std::move(other);
    }
  }
}

// Solves for the first ε, or for 1/kNarrower of the last one.
void TransportPlan::descend(double epsilon, double last) {
  const bool is_sparse = prune();
  epsilon_ = epsilon;

  // Unmatched mass changes the cost if it must move far. Large problems get a looser tolerance.
  const double size = 1e-6 * static_cast<double>(target_.cells.size());
  tolerance_ = std::clamp(accuracy_ * cost_ / extent_, std::min(1e-4, size * size), 2e-3);
  predict();
  const Numbers start = now_.potentials;
  const bool has_moved = converge(last);

  // If a pruned pair was needed, the steps stall or the dense kernel finds more unmatched mass. The
  // solve then restarts with the dense kernel.
  if (is_sparse) {
    for (Source& source : sources_) {
      source.kernel.reset();
    }
    const double sparse_error = now_.error;
    now_ = evaluate(now_.potentials);
    if (!has_moved || !(std::abs(now_.error - sparse_error) <= 0.1 * tolerance_)) {
      now_ = evaluate(start);
      converge(last);
    }
  }

  // The cost is d/ds of s·duals(s) at s = 1, which corrects for unmatched mass to first order.
  constexpr double kBy = 0.01;
  costs_ = plus(Numbers(sources_.size()), (1.0 + kBy) / (2.0 * kBy), duals(1.0 + kBy));
  costs_ = plus(std::move(costs_), -(1.0 - kBy) / (2.0 * kBy), duals(1.0 - kBy));
  cost_ = std::max(0.0, dot(factors_, costs_));
}

void TransportPlan::report(double fraction) {
  const auto done =
      static_cast<std::int64_t>(std::min(fraction, 1.0) * static_cast<double>(units_));
  LongCall::step(std::max(done, reported_) - reported_);
  reported_ = std::max(done, reported_);
}

// Returns each source's dual objective at the regularisation ε/`sharpness`. It is a lower bound on
// the source's optimal transport cost to the target.
Numbers TransportPlan::duals(double sharpness) const {
  const Numbers density = exponentials(now_.log_density);
  Numbers out;
  for (std::size_t u = 0; u < sources_.size(); ++u) {
    Numbers g = now_.attractions[u];
    for (double& v : g) v *= sharpness;
    const Numbers sums = cells_.soft_sums(g, target_, sources_[u].region, sharpness / epsilon_);
    out.push_back((dot(density, g) - dot(sources_[u].masses, sums)) * epsilon_ / sharpness);
  }
  return out;
}

double TransportPlan::solve_at(double epsilon) {
  const int scales = static_cast<int>(std::log(extent_ / epsilon) / std::log(kNarrower));
  for (int k = scales - 1; k >= 0; --k) descend(epsilon * std::pow(kNarrower, k), epsilon);
  report(1.0);
  return cost_;
}

double TransportPlan::solve_exactly() {
  constexpr double kSharp = 16.0;
  // Choose the allowed duality gap. With few cells, a tight gap is cheap. A small barycenter needs
  // one, or a little distant mass would dominate the cost and leave the rest blurred.
  const bool has_few =
      std::ranges::all_of(sources_, [](const Source& s) { return s.used.size() <= 16; });
  double gap = 8e-3;
  if (has_few && sources_.size() == 1) {
    gap = accuracy_ = 5e-4;
  } else if (has_few && target_.cells.size() <= 2048) {
    gap = 1e-5;
  }
  const double zero = std::max(1e-12 * extent_, gap * cells_.resolution() / 8.0);
  for (double epsilon = extent_ / kNarrower;; epsilon /= kNarrower) {
    descend(epsilon, std::max(zero, gap * cost_ / kNarrower));
    const double lower = std::max(0.0, dot(factors_, duals(kSharp)));
    if (cost_ - lower < std::max(zero, gap * lower) || epsilon < std::max(zero, 0.01 * gap * lower))
      break;
  }
  report(1.0);
  return cost_;
}

// Each source sends exactly its mass here, divided in the proportions of its plan.
Numbers TransportPlan::arrived() const {
  Numbers out(target_.cells.size(), 0.0);
  for (std::size_t u = 0; u < sources_.size(); ++u) {
    const Numbers& g = now_.attractions[u];
    const Numbers sent = plus(sources_[u].log_masses, -1.0, to_source(g, u));
    out = plus(std::move(out), factors_[u], exponentials(plus(to_target(sent, u), 1.0, g)));
  }
  return out;
}

double TransportPlan::share(std::size_t from, std::size_t to) const {
  Numbers g = now_.attractions[0];
  const Numbers all = to_source(g, 0);
  for (std::size_t z = 0; z < g.size(); ++z) g[z] = target_.cells[z] == to ? g[z] : kEmpty;
  const Numbers one = to_source(g, 0);
  const std::vector<std::size_t>& cells = sources_[0].region.cells;
  const auto x = static_cast<std::size_t>(std::ranges::find(cells, from) - cells.begin());
  return x < all.size() ? std::exp(one[x] - all[x]) : 0.0;
}

// Computes the mean as the derivative of a log-sum-exp whose terms are exponentially tilted by the
// coordinate.
Numbers TransportPlan::mean_origins(std::size_t axis) const {
  constexpr double kTilt = 1e-3;
  Numbers out(target_.cells.size(), 0.0);
  for (std::size_t u = 0; u < sources_.size(); ++u) {
    const Numbers sums = to_source(now_.attractions[u], u);
    const Numbers coordinates = sources_[u].region.coordinates(axis);
    for (const double tilt : {kTilt, -kTilt}) {
      const Numbers sent = plus(plus(sources_[u].log_masses, -1.0, sums), tilt, coordinates);
      out = plus(std::move(out), 0.5 * factors_[u] / tilt, to_target(sent, u));
    }
  }
  return out;
}

}  // namespace spiraltorch::zspace
