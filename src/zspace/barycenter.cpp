#include "spiraltorch/zspace/barycenter.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <numeric>

#include "base/long_call.hpp"
#include "spiraltorch/base/warning.hpp"
#include "zspace/checks.hpp"
#include "zspace/soft_sums.hpp"
#include "zspace/transport.hpp"

namespace spiraltorch {
namespace {

using Numbers = std::vector<double>;
constexpr const char* kName = "barycenter";
constexpr double kFloor = 1e-12;  // most that an empty cell counts
constexpr std::array kAlphas{0.0, 0.25, 0.5, 0.75, 1.0};

void check_weights(std::span<const Tensor> densities, const Numbers& weights,
                   const BarycenterOptions& options) {
  require(!densities.empty(), Errc::empty_input, kName, "densities must not be empty");
  if (weights.size() != densities.size()) {
    fail(Errc::length_mismatch, kName,
         text("weights: got ", weights.size(), ", expected ", densities.size()));
  }
  zspace::check_finite(kName, "entropy_weight", options.entropy_weight);
  zspace::check_finite(kName, "beta_j", options.beta_j);
  for (std::size_t u = 0; u < weights.size(); ++u) {
    zspace::check_finite(kName, text("weight ", u), weights[u]);
  }
  for (std::size_t u = 0; u < weights.size(); ++u) {
    if (weights[u] >= 0) continue;
    fail(Errc::invalid_value, kName, text("weight ", u, ": got ", weights[u], ", expected >= 0"));
  }
  const double total = std::accumulate(weights.begin(), weights.end(), 0.0);
  require(total > 0, Errc::invalid_value, kName, "weights: got all 0, expected a positive sum");
  zspace::check_finite(kName, "sum of the weights", total);
  if (options.mode == BarycenterMode::transport && options.entropy_weight != 0.0) {
    fail(
        Errc::invalid_value, kName,
        text("entropy_weight: got ", options.entropy_weight, ", expected 0 with mode 'transport'"));
  }
  zspace::check_finite(kName, "effective weight", total + options.entropy_weight);
  if (!(total + options.entropy_weight > 0)) {
    fail(Errc::degenerate_barycenter, kName,
         text("effective weight: got ", total + options.entropy_weight, ", expected > 0"));
  }
}

void check_entries(std::span<const Tensor> densities) {
  for (std::size_t u = 0; u < densities.size(); ++u) {
    zspace::check_finite(kName, text("density ", u), densities[u]);
  }
  for (std::size_t u = 0; u < densities.size(); ++u) {
    const auto data = densities[u].data();
    double mass = 0.0;
    for (std::size_t i = 0; i < data.size(); ++i) {
      if (data[i] < 0) {
        fail(Errc::invalid_value, kName,
             text("density ", u, ", entry ", i, ": got ", data[i], ", expected >= 0"));
      }
      mass += static_cast<double>(data[i]);
    }
    if (mass > 0) continue;
    fail(Errc::invalid_value, kName, text("mass of density ", u, ": got 0, expected > 0"));
  }
}

void check_coupling(const BarycenterOptions& options, std::size_t count) {
  require(options.coupling || !options.reweight, Errc::invalid_value, kName,
          "reweight needs a coupling matrix");
  require(options.beta_j != 0.0 || !options.reweight, Errc::invalid_value, kName,
          "reweight has no effect with beta_j = 0; give beta_j, such as 1");
  if (!options.coupling) return;
  const auto m = static_cast<std::int64_t>(count);
  check_same_shape(kName, "coupling", options.coupling->shape(), {m, m});
  zspace::check_finite(kName, "coupling", *options.coupling);
}

void check_positions(const BarycenterOptions& options, std::int64_t cells) {
  if (!options.positions) return;
  const Tensor& places = *options.positions;
  require(options.mode == BarycenterMode::transport, Errc::invalid_value, kName,
          "positions cannot be used with the mode 'geometric'");
  const Shape expected{cells, places.rows() == 1 && cells > 1 ? 1 : places.cols()};
  if (places.shape() != Shape{1, cells})
    check_same_shape(kName, "positions", places.shape(), expected);
  zspace::check_finite(kName, "positions", places);
}

Numbers normalised(Numbers masses) {
  const double total = std::accumulate(masses.begin(), masses.end(), 0.0);
  for (double& v : masses) v /= total;
  return masses;
}

// Gives empty cells a share that is less than all others, so that divergences are finite.
std::vector<Numbers> filled(std::vector<Numbers> shares) {
  for (Numbers& share : shares) {
    double least = kFloor;
    for (const double v : share) least = v > 0.0 ? std::min(least, v) : least;
    std::replace(share.begin(), share.end(), 0.0, least);
    share = normalised(std::move(share));
  }
  return shares;
}

// KL(p‖q) = Σ (p ln(p/q) − p + q): each term is ≥ 0, so rounding cannot make the sum negative.
double divergence(const Numbers& p, const Numbers& q) {
  double sum = 0.0;
  for (std::size_t i = 0; i < p.size(); ++i) {
    const double term = (p[i] > 0 ? p[i] * std::log(p[i] / q[i]) : 0.0) - p[i] + q[i];
    sum += std::max(0.0, term);
  }
  return sum;
}

double entropy_of(const Numbers& p) {
  double sum = 0.0;
  for (const double v : p) sum -= v > 0 ? v * std::log(v) : 0.0;
  return sum;
}

// KL(p‖q) + KL(q‖p) = Σ (p − q)(ln p − ln q), terms of one sign.
double symmetric_divergence(const Numbers& p, const Numbers& log_p, const Numbers& q,
                            const Numbers& log_q) {
  double sum = 0.0;
  for (std::size_t i = 0; i < p.size(); ++i) sum += (p[i] - q[i]) * (log_p[i] - log_q[i]);
  return sum;
}

// The pairs u > v whose difference counts.
using Pairs = std::vector<std::pair<std::size_t, std::size_t>>;
Pairs coupled_pairs(const BarycenterOptions& options, std::size_t count) {
  Pairs out;
  if (!options.coupling || options.beta_j == 0.0) return out;
  const auto j = options.coupling->data();
  for (std::size_t u = 0; u < count; ++u) {
    for (std::size_t v = 0; v < u; ++v) {
      if (j[u * count + v] != 0 || j[v * count + u] != 0) out.emplace_back(u, v);
    }
  }
  return out;
}

// D_uv for each pair.
Numbers pair_distances(const std::vector<Numbers>& shares, const Pairs& pairs,
                       const std::optional<zspace::Transport>& transport) {
  Numbers out;
  if (pairs.empty()) return out;
  const auto full = transport ? std::vector<Numbers>() : filled(shares);
  std::vector<Numbers> logs(full.size());
  std::ranges::transform(full, logs.begin(), zspace::logarithms);
  for (const auto& [u, v] : pairs) {
    out.push_back(transport ? transport->distance(u, v)
                            : symmetric_divergence(full[u], logs[u], full[v], logs[v]));
  }
  return out;
}

// Σ_v J_uv min(D_uv, most) for each of `count` densities u.
Numbers disagreements(std::size_t count, const Pairs& pairs, const Numbers& distances,
                      const BarycenterOptions& options, double most = HUGE_VAL) {
  Numbers out(count, 0.0);
  const auto j = pairs.empty() ? std::vector<float>() : options.coupling->data();
  for (std::size_t k = 0; k < pairs.size(); ++k) {
    const auto [u, v] = pairs[k];
    out[u] += j[u * count + v] * std::min(distances[k], most);
    out[v] += j[v * count + u] * std::min(distances[k], most);
  }
  return out;
}

// Squared distances are unbounded. Without a limit, the density that is nearest to a distant
// outlier would take the weight of all others.
double most_distance(const Numbers& distances, double beta) {
  constexpr double kLargestExponent = 30.0;
  return distances.empty() ? 0.0 : std::ranges::min(distances) + kLargestExponent / std::abs(beta);
}

// In logarithms, since the factors of all densities may underflow together.
Numbers reweighted(Numbers weights, const Numbers& disagreement, double beta) {
  const double total = std::accumulate(weights.begin(), weights.end(), 0.0);
  for (std::size_t u = 0; u < weights.size(); ++u) {
    zspace::check_finite(kName, "beta_j times the disagreement", beta * disagreement[u]);
    weights[u] = std::log(weights[u]) - beta * disagreement[u];
  }
  const double top = *std::max_element(weights.begin(), weights.end());
  double sum = 0.0;
  for (double& w : weights) sum += w = std::exp(w - top);
  for (double& w : weights) w *= total / sum;
  return weights;
}

// exp(a/W_e)/Z by log-sum-exp; the maximum goes first, since a/W_e overflows for a small W_e.
Numbers pooled(const std::vector<Numbers>& shares, const Numbers& weights, double effective) {
  Numbers a(shares[0].size(), 0.0);
  for (std::size_t u = 0; u < shares.size(); ++u) {
    if (weights[u] == 0.0) continue;
    for (std::size_t i = 0; i < a.size(); ++i) a[i] += weights[u] * std::log(shares[u][i]);
  }
  const double top = *std::max_element(a.begin(), a.end());
  double z = 0.0;
  for (double& v : a) z += v = std::exp((v - top) / effective);
  for (double& v : a) v /= z;
  return a;
}

// The weighted mean on the cells that all densities of positive weight have, and 0 elsewhere.
Numbers common_mean(const std::vector<Numbers>& shares, const Numbers& weights, double total) {
  Numbers out(shares[0].size(), 0.0);
  for (std::size_t i = 0; i < out.size(); ++i) {
    bool common = true;
    for (std::size_t u = 0; u < shares.size(); ++u) {
      out[i] += weights[u] / total * shares[u][i];
      common = common && (weights[u] == 0.0 || shares[u][i] > 0.0);
    }
    if (!common) out[i] = 0.0;
  }
  return out;
}

Tensor as_tensor(const Numbers& p, Shape shape, DeviceId device) {
  return {shape.rows, shape.cols, std::span<const double>(p), {.device = device}};
}

// Straight from the weighted mean to the minimiser.
std::vector<zspace::TransportStage> geometric_stages(std::vector<Numbers> shares,
                                                     const Numbers& weights, double total,
                                                     double effective,
                                                     std::span<const double> alphas) {
  Numbers start = common_mean(shares, weights, total);
  if (std::ranges::max(start) == 0.0) {
    warn_model(
        "[barycenter] no cell has mass in all densities, so their geometric mean is undefined and "
        "this result is arbitrary. To move mass between cells, use the mode 'transport'");
    shares = filled(std::move(shares));
    start = common_mean(shares, weights, total);
  }
  start = normalised(std::move(start));
  const Numbers best = pooled(shares, weights, effective);
  std::vector<zspace::TransportStage> out;
  for (const double alpha : alphas) {
    Numbers p(best.size());
    for (std::size_t i = 0; i < p.size(); ++i) p[i] = (1.0 - alpha) * start[i] + alpha * best[i];
    double energy = 0.0;
    for (std::size_t u = 0; u < shares.size(); ++u) {
      if (weights[u] > 0.0) energy += weights[u] * divergence(p, shares[u]);
    }
    out.push_back({std::move(p), energy});
  }
  return out;
}

}  // namespace

std::string BarycenterIntermediate::repr() const {
  return text("BarycenterIntermediate(interpolation=", interpolation, ", objective=", objective,
              ")");
}

BarycenterIntermediate::Values BarycenterIntermediate::as_tuple() const {
  return {interpolation, density.clone(), kl_energy, entropy, objective};
}

std::string ZSpaceBarycenter::repr() const {
  const std::string known = std::isnan(objective) ? "" : text("objective=", objective, ", ");
  return text("ZSpaceBarycenter(", known, "effective_weight=", effective_weight, ")");
}

BarycenterMode parse_barycenter_mode(std::string_view name) {
  if (name == "geometric") return BarycenterMode::geometric;
  if (name == "transport") return BarycenterMode::transport;
  fail(Errc::invalid_value, kName,
       text("mode: got '", name, "', expected 'geometric' or 'transport'"));
}

ZSpaceBarycenter z_space_barycenter(List<Tensor> densities, const std::optional<Numbers>& given,
                                    const BarycenterOptions& options) {
  Numbers weights = given ? *given : Numbers(densities.size(), 1.0);
  check_weights(densities, weights, options);
  const Shape shape = densities[0].shape();
  for (std::size_t u = 1; u < densities.size(); ++u) {
    check_same_shape(kName, text("density ", u), densities[u].shape(), shape);
  }
  check_entries(densities);
  check_coupling(options, densities.size());
  check_positions(options, shape.size());
  std::vector<Numbers> shares;
  for (const Tensor& density : densities) {
    const auto data = density.data();
    shares.push_back(normalised({data.begin(), data.end()}));
  }
  const auto alphas = std::span(kAlphas).last(options.intermediates ? kAlphas.size() : 1);
  const Pairs pairs = coupled_pairs(options, shares.size());
  const LongCall call(kName, zspace::Transport::kUnits * (std::ssize(pairs) + std::ssize(alphas)));
  std::optional<zspace::Transport> transport;
  if (options.mode == BarycenterMode::transport) {
    transport.emplace(shares, shape,
                      options.positions ? options.positions->data() : std::vector<float>());
  }

  // How much the densities differ, and what that does to their weights.
  const Numbers distances = pair_distances(shares, pairs, transport);
  Numbers differences = disagreements(shares.size(), pairs, distances, options);
  const double coupling =
      0.5 * options.beta_j * std::accumulate(differences.begin(), differences.end(), 0.0);
  const double total = std::accumulate(weights.begin(), weights.end(), 0.0);
  const double effective = total + options.entropy_weight;
  if (options.reweight && transport) {
    const double most = most_distance(distances, options.beta_j);
    differences = disagreements(shares.size(), pairs, distances, options, most);
  }
  if (options.reweight) weights = reweighted(weights, differences, options.beta_j);

  std::vector<zspace::TransportStage> solved;
  if (transport) {
    for (const double alpha : alphas) {
      solved.push_back(transport->stage(weights, alpha, options.energies));
    }
  } else {
    solved = geometric_stages(std::move(shares), weights, total, effective, alphas);
  }
  std::vector<BarycenterIntermediate> stages;
  for (std::size_t k = 0; k < solved.size(); ++k) {
    const auto& [p, energy] = solved[k];
    const double entropy = entropy_of(p);
    const double objective = energy - options.entropy_weight * entropy + coupling;
    const bool is_left_out = transport && !options.energies && std::isnan(energy);
    zspace::check_finite(kName, "objective", is_left_out ? coupling : objective);
    stages.push_back(
        {alphas[k], as_tensor(p, shape, densities[0].device()), energy, entropy, objective});
  }
  // Objectives do not increase, by convexity. Where they seem to, it is rounding to digits or
  // cells.
  for (std::size_t k = stages.size() - 1; k > 0; --k) {
    stages[k - 1].objective = std::max(stages[k - 1].objective, stages[k].objective);
  }
  const BarycenterIntermediate& last = stages.back();
  return {last.density.clone(), last.kl_energy, last.entropy, coupling,
          last.objective,       effective,      stages,       weights};
}

}  // namespace spiraltorch
