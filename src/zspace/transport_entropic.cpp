#include <algorithm>
#include <cmath>
#include <numeric>

#include "zspace/transport.hpp"
#include "zspace/transport_plan.hpp"

namespace spiraltorch::zspace {
namespace {

using Numbers = std::vector<double>;

constexpr std::int64_t kMargin = 2;  // cells around a grid, for the blur of its border
// ε in squared cells. Less costs more steps; 0.5 or more would show at the edges of shapes.
constexpr double kGridBlur = 0.4;
constexpr double kFar = 200.0;   // in units of ε
constexpr double kLeast = 1e-9;  // share of a stage below which a density does not take part

// Σ exp(−(z − place)²/ε) over all whole z, up to a constant (Poisson's summation).
double ripple(double position, double epsilon) {
  constexpr double kPi = 3.14159265358979323846;
  return 1.0 + 2.0 * std::exp(-kPi * kPi * epsilon) * std::cos(2.0 * kPi * position);
}

// Weights of whole numbers around 0 and 1 with the mean `part`, 0 ≤ part < 1, and this variance, or
// the least that there is. The middle two of them stand for 0 and 1.
Numbers spread_weights(double part, double variance) {
  Numbers out{1.0 - part, part};
  const double more = variance - part * (1.0 - part);
  if (!(more > 1e-6)) return out;
  const int times = static_cast<int>(std::ceil(2.0 * more));
  const double side = 0.5 * more / times;
  for (int t = 0; t < times; ++t) {
    Numbers wider(out.size() + 2, 0.0);
    for (std::size_t k = 0; k < out.size(); ++k) {
      wider[k] += side * out[k];
      wider[k + 1] += (1.0 - 2.0 * side) * out[k];
      wider[k + 2] += side * out[k];
    }
    out = std::move(wider);
  }
  return out;
}

// The ε that blurs the centre: Σ_u factor_u |x_u − z|² = |z − mean|² + factor_0 factor_1 |x_0 −
// x_1|².
double width_of(const TransportPlan& plan, const Numbers& factors, bool direct) {
  return direct ? plan.epsilon() * factors[0] * factors[1] : plan.epsilon();
}

double sum_of(const Numbers& x) { return std::accumulate(x.begin(), x.end(), 0.0); }

// Between a stage's factors and the final ones: a stage of one density has distances to all others.
Numbers halfway(Numbers factors, const Numbers& weights) {
  const double total = sum_of(weights);
  for (std::size_t u = 0; u < factors.size(); ++u)
    factors[u] = 0.5 * (factors[u] + weights[u] / total);
  return factors;
}

// Of the densities that take part in some stage.
Numbers pooled_mass(const TransportProblem& problem) {
  Numbers out = problem.shares[0];
  for (std::size_t u = 1; u < problem.shares.size(); ++u) {
    if (!(problem.weights[u] > 0)) continue;
    for (std::size_t i = 0; i < out.size(); ++i) out[i] += problem.shares[u][i];
  }
  return out;
}

// Of pairs of a value and its mass.
double quantile(std::vector<std::pair<double, double>> all, double fraction) {
  std::sort(all.begin(), all.end());
  double left = 0.0;
  for (const auto& one : all) left += fraction * one.second;
  for (const auto& [value, mass] : all) {
    left -= mass;
    if (left < 0) return value;
  }
  return 0.0;
}

}  // namespace

EntropicBarycenter::EntropicBarycenter(const TransportProblem& problem)
    : problem_(problem),
      grid_(!problem.positions),
      frame_(grid_ ? Shape{problem.shape.rows + 2 * kMargin, problem.shape.cols + 2 * kMargin}
                   : Shape{1, problem.shape.size()}),
      costs_(grid_ ? SoftCosts(frame_) : SoftCosts(*problem.positions, pooled_mass(problem))),
      blur_(kGridBlur) {
  if (grid_) blur_ = std::max(kGridBlur, costs_.farthest() / 16'000.0);
  // Equal densities are one with the weight of all.
  for (std::size_t u = 0; u < problem.shares.size(); ++u) {
    Numbers share = framed(problem.shares[u]);
    const auto equal = std::find(shares_.begin(), shares_.end(), share);
    which_.push_back(static_cast<std::size_t>(equal - shares_.begin()));
    if (equal == shares_.end()) {
      shares_.push_back(std::move(share));
      weights_.push_back(0.0);
    }
    weights_[which_.back()] += problem.weights[u];
  }
}

// The squared diameter of a ball that holds 90 % of a stage's mass, around the most central cell.
double EntropicBarycenter::extent(const Numbers& factors) const {
  Numbers mass(shares_[0].size(), 0.0), logs(mass.size());
  for (std::size_t i = 0; i < mass.size(); ++i) {
    for (std::size_t u = 0; u < factors.size(); ++u) mass[i] += factors[u] * shares_[u][i];
    logs[i] = mass[i] > 0 ? std::log(mass[i]) : kEmpty;
  }
  const Numbers spreads = costs_.ways(logs, 0.0);
  std::ranges::fill(logs, kEmpty);
  logs[static_cast<std::size_t>(std::ranges::min_element(spreads) - spreads.begin())] = 0.0;
  const Numbers distances = costs_.ways(logs, 0.0);
  Ways cells;
  for (std::size_t i = 0; i < mass.size(); ++i) cells.emplace_back(distances[i], mass[i]);
  return std::min(costs_.farthest(), 4.0 * quantile(cells, 0.9));
}

// The blur adds about ε to an energy. Where the extent of the cells is much larger than the
// distance that the mass moves, as with outliers or clusters, ε follows that distance. Medians keep
// a little mass, or a light density, from setting it.
void EntropicBarycenter::choose_blur(const Numbers& factors) {
  constexpr int kMostRounds = 6;
  constexpr double kOfDistance = 0.007;  // keeps energies within 2 % of a linear program's
  constexpr double kMostOfMedian = 4.0;  // a mean without outliers is less
  blur_ = std::max(extent(factors) / 10'000.0, costs_.nearest() / 10.0);
  if (blur_ == 0.0) blur_ = 1.0;  // all cells in one place
  const auto heaviest =
      static_cast<std::size_t>(std::ranges::max_element(factors) - factors.begin());
  const double part = std::min(1.0, 4.0 * (1.0 - factors[heaviest]));  // light ones pull less far
  for (int round = 0; round < kMostRounds; ++round) {
    double mean = 0.0;
    Ways medians;
    for (std::size_t u = 0; u < factors.size(); ++u) {
      if (u == heaviest || !(factors[u] > kLeast)) continue;
      mean = std::max(mean, pair(heaviest, u).distance);
      medians.emplace_back(pair(heaviest, u).median, factors[u]);
    }
    const double distance = part * part * std::min(mean, kMostOfMedian * quantile(medians, 0.5));
    const double wanted = std::max(costs_.nearest() / 20.0, kOfDistance * distance);
    if (!(wanted > 0.0 && 1.5 * wanted < blur_)) return;
    blur_ = wanted;
  }
}

Numbers EntropicBarycenter::framed(const Numbers& density) const {
  if (!grid_) return density;
  Numbers out(static_cast<std::size_t>(frame_.size()), 0.0);
  for (std::int64_t i = 0; i < problem_.shape.rows; ++i) {
    std::copy_n(density.begin() + i * problem_.shape.cols, problem_.shape.cols,
                out.begin() + (i + kMargin) * frame_.cols + kMargin);
  }
  return out;
}

// Adds the mass of one place, spread with the given mean and variance in each direction.
void EntropicBarycenter::deposit(double mass, const std::array<Spread, 2>& spread,
                                 Numbers& density) const {
  const std::array<std::int64_t, 2> sides{problem_.shape.rows, problem_.shape.cols};
  std::array<std::int64_t, 2> begin{};
  std::array<Numbers, 2> weights;
  for (std::size_t axis = 0; axis < 2; ++axis) {
    const double last = static_cast<double>(sides[axis] - 1);
    const double position = std::clamp(spread[axis].mean - static_cast<double>(kMargin), 0.0, last);
    weights[axis] = spread_weights(position - std::floor(position), spread[axis].variance);
    begin[axis] = static_cast<std::int64_t>(position) -
                  static_cast<std::int64_t>(weights[axis].size() / 2 - 1);
  }
  const auto cell = [&](std::size_t axis, std::size_t k) {
    return std::clamp<std::int64_t>(begin[axis] + static_cast<std::int64_t>(k), 0, sides[axis] - 1);
  };
  for (std::size_t i = 0; i < weights[0].size(); ++i) {
    for (std::size_t j = 0; j < weights[1].size(); ++j) {
      density[static_cast<std::size_t>(cell(0, i) * sides[1] + cell(1, j))] +=
          mass * weights[0][i] * weights[1][j];
    }
  }
}

// On a grid: z, whose mass is blurred by ε, goes to the weighted mean of the x_u behind it, which
// vary together. Then neither single cells nor smooth densities keep a blur, and equal densities
// stay what they are.
void EntropicBarycenter::add_on_grid(const TransportPlan& plan, const Mix& mix,
                                     const Numbers& centre, TransportStage& out) const {
  const double width = width_of(plan, mix.factors, mix.direct);
  const std::size_t cells = centre.size();
  const std::size_t count = mix.active.size();
  std::vector<SoftCosts::Moments> origins;
  for (std::size_t k = 0; k < count; ++k) {
    origins.push_back(costs_.moments(plan.log_a(k), mix.factors[k] / width));
  }
  const auto cols = static_cast<std::size_t>(frame_.cols);
  Numbers part(out.density.size(), 0.0);
  Numbers means(count);
  Numbers deviations(count);
  for (std::size_t i = 0; i < cells; ++i) {
    if (centre[i] < 1e-15) continue;
    const std::size_t row = i / cols;
    const std::array<double, 2> here{static_cast<double>(row), static_cast<double>(i % cols)};
    std::array<Spread, 2> spread{};
    for (std::size_t axis = 0; axis < 2; ++axis) {
      double deviation = 0.0;
      double mean = 0.0;
      for (std::size_t k = 0; k < count; ++k) {
        means[k] = axis == 0 ? origins[k].down[i] : origins[k].across[i];
        const double square = axis == 0 ? origins[k].down_squared[i] : origins[k].across_squared[i];
        deviations[k] = std::sqrt(std::max(0.0, square - means[k] * means[k]));
        mean += mix.factors[k] * means[k];
        deviation += mix.factors[k] * deviations[k];
      }
      for (std::size_t k = 0; k < count && !mix.direct; ++k) {
        const double way = means[k] - mean;
        const double wider = deviations[k] - deviation;
        out.energy += weights_[mix.active[k]] * centre[i] * (way * way + wider * wider);
      }
      spread[axis] = {here[axis] + mean, deviation * deviation};
    }
    const double even =
        mix.direct ? ripple(spread[0].mean, width) * ripple(spread[1].mean, width) : 1.0;
    deposit(centre[i] / even, spread, part);
  }
  const double scale = sum_of(centre) / sum_of(part);
  for (std::size_t i = 0; i < part.size(); ++i) out.density[i] += scale * part[i];
}

// Adds a plan's share to the barycenter.
void EntropicBarycenter::add(const TransportPlan& plan, const Mix& mix, double share,
                             TransportStage& out) const {
  const double width = width_of(plan, mix.factors, mix.direct);
  Numbers centre(shares_[0].size(), 0.0);
  Numbers reached;
  for (std::size_t k = 0; k < mix.active.size(); ++k) {
    costs_.sum(plan.log_a(k), mix.factors[k] / width, reached);
    for (std::size_t i = 0; i < centre.size(); ++i) centre[i] += reached[i];
  }
  const double top = *std::max_element(centre.begin(), centre.end());
  for (double& v : centre) v = std::exp(v - top);
  const double sum = sum_of(centre);
  for (double& v : centre) v *= share / sum;
  if (grid_) {
    add_on_grid(plan, mix, centre, out);
    return;
  }
  for (std::size_t i = 0; i < centre.size(); ++i) out.density[i] += centre[i];
  for (std::size_t k = 0; k < mix.active.size(); ++k) {
    const Numbers ways = costs_.ways(plan.log_a(k), mix.factors[k] / width);
    out.energy += weights_[mix.active[k]] *
                  std::inner_product(centre.begin(), centre.end(), ways.begin(), 0.0);
  }
}

TransportStage EntropicBarycenter::mixed(const Mix& mix) {
  std::vector<Numbers> masses;
  for (const std::size_t u : mix.active) masses.push_back(shares_[u]);
  TransportTask task{mix.factors, blur_, masses[0].size() > 2000 ? 1e-4 : 1e-6};
  if (mix.direct) {
    const Pair& known = pair(mix.active[0], mix.active[1]);
    task = {{}, blur_ / (mix.factors[0] * mix.factors[1]), task.enough, &known.potentials, 0.0};
  }
  TransportStage out{Numbers(problem_.shares[0].size(), 0.0), 0.0};
  transport_all(costs_, std::move(masses), task,
                [&](const TransportPlan& plan, double share) { add(plan, mix, share, out); });
  const double mass = sum_of(out.density);
  for (double& v : out.density) v /= mass;
  return out;
}

// Mean squared way under the plan exp(log_a(x) + log_b(y) − |x − y|²/ε).
// `cells` gets the same for each y, with its mass.
double EntropicBarycenter::way(const Numbers& log_a, const Numbers& log_b, double epsilon,
                               Ways* cells) const {
  Numbers reached;
  costs_.sum(log_a, 1.0 / epsilon, reached);
  const Numbers costs = costs_.ways(log_a, 1.0 / epsilon);
  double all = 0.0;
  double sum = 0.0;
  for (std::size_t i = 0; i < reached.size(); ++i) {
    const double mass = std::exp(reached[i] + log_b[i]);
    all += mass;
    sum += mass * costs[i];
    if (cells != nullptr && mass > 0) cells->emplace_back(costs[i], mass);
  }
  return sum / all;
}

// What the plan of a density with itself moves, which is nothing but blur.
double EntropicBarycenter::own_way(const Numbers& density, double epsilon) const {
  constexpr int kMostSteps = 50;
  Numbers log_a(density.size());
  Numbers potential(density.size(), 0.0);
  Numbers reached;
  for (int step = 0;; ++step) {
    for (std::size_t i = 0; i < density.size(); ++i) {
      log_a[i] = density[i] > 0 ? std::log(density[i]) + potential[i] : kEmpty;
    }
    if (step == kMostSteps) break;
    costs_.sum(log_a, 1.0 / epsilon, reached);
    double off = 0.0;
    for (std::size_t i = 0; i < density.size(); ++i) {
      if (!(density[i] > 0)) continue;
      const double by = reached[i] + potential[i];
      off += density[i] * std::abs(by);
      potential[i] -= 0.5 * by;
    }
    if (off < 1e-3) break;
  }
  return way(log_a, log_a, epsilon);
}

EntropicBarycenter::Pair EntropicBarycenter::between(const Numbers& a, const Numbers& b) const {
  const auto solve = [&](const TransportTask& task) {
    Pair out;
    transport_all(costs_, {a, b}, task, [&](const TransportPlan& plan, double share) {
      if (out.potentials.empty() && !grid_) {  // the first plan moves nearly all of the mass
        Ways there, back;
        (void)way(plan.log_a(0), plan.log_a(1), plan.epsilon(), &there);
        (void)way(plan.log_a(1), plan.log_a(0), plan.epsilon(), &back);
        out.median = std::min(quantile(there, 0.5), quantile(back, 0.5));
      }
      if (out.potentials.empty()) out.potentials = plan.potentials();
      out.distance += share * way(plan.log_a(0), plan.log_a(1), plan.epsilon());
    });
    return out;
  };
  if (!grid_) return solve({{}, blur_, 1e-5});
  // A wide kernel is faster. Without its blur it is right within a cell, which is enough far off.
  const double wide = 4.0 * blur_;
  Pair out = solve({{}, wide, 1e-5});
  out.distance -= 0.5 * (own_way(a, wide) + own_way(b, wide));
  return out.distance > kFar * blur_ ? out : solve({{}, blur_ / 3.0, 1e-5, &out.potentials, wide});
}

const EntropicBarycenter::Pair& EntropicBarycenter::pair(std::size_t u, std::size_t v) {
  const auto [position, added] = pairs_.try_emplace({std::min(u, v), std::max(u, v), blur_});
  if (added) position->second = between(shares_[std::min(u, v)], shares_[std::max(u, v)]);
  return position->second;
}

TransportStage EntropicBarycenter::solve(const Numbers& shares_of_stage) {
  Numbers factors(shares_.size(), 0.0);
  for (std::size_t u = 0; u < which_.size(); ++u) factors[which_[u]] += shares_of_stage[u];
  Mix mix;
  for (std::size_t u = 0; u < factors.size(); ++u) {
    if (!(factors[u] > kLeast)) continue;
    mix.active.push_back(u);
    mix.factors.push_back(factors[u]);
  }
  if (!grid_) choose_blur(mix.active.size() == 1 ? halfway(factors, weights_) : factors);
  if (mix.active.size() == 1) {
    const std::size_t only = mix.active[0];
    const auto first = std::find(which_.begin(), which_.end(), only) - which_.begin();
    TransportStage out{problem_.shares[static_cast<std::size_t>(first)], 0.0};
    for (std::size_t u = 0; u < weights_.size(); ++u) {
      if (u != only && weights_[u] > 0) out.energy += weights_[u] * pair(only, u).distance;
    }
    return out;
  }
  mix.direct = grid_ && mix.active.size() == 2;
  TransportStage out = mixed(mix);
  if (!mix.direct) return out;
  for (std::size_t k = 0; k < 2; ++k) {  // the barycenter lies on the way between the two
    const double part = mix.factors[1 - k];
    out.energy +=
        weights_[mix.active[k]] * part * part * pair(mix.active[0], mix.active[1]).distance;
  }
  return out;
}

}  // namespace spiraltorch::zspace
