#include "spiraltorch/zspace/barycenter.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <functional>
#include <memory>
#include <numeric>

#include "base/long_call.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/runtime/parallel.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "zspace/checks.hpp"
#include "zspace/density_sums.hpp"
#include "zspace/gpu_barycenter.hpp"
#include "zspace/soft_sums.hpp"
#include "zspace/transport.hpp"

namespace spiraltorch {
namespace {

using Numbers = std::vector<double>;
constexpr const char* kName = "barycenter";
constexpr double kFloor = 1e-12;            // most that an empty cell counts
constexpr std::int64_t kBlockCells = 1024;  // whose numbers stay in the first-level cache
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
    if (!std::isfinite(weights[u])) zspace::check_finite(kName, text("weight ", u), weights[u]);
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

// Reports the first invalid entry or density.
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
  const double total = std::reduce(masses.begin(), masses.end());
  for (double& v : masses) v /= total;
  return masses;
}

// A density on the host. A cell's share is its mass divided by `total`, or `empty` if it has none.
struct Density {
  std::shared_ptr<const float> data;
  std::span<const float> masses;
  double total;
  double empty = 0.0;

  [[nodiscard]] Numbers shares() const {
    Numbers out(masses.size());
    std::ranges::transform(masses, out.begin(),
                           [this](double mass) { return mass > 0.0 ? mass / total : empty; });
    return out;
  }
};

std::vector<Density> checked_densities(std::span<const Tensor> given) {
  std::vector<Density> out;
  for (const Tensor& tensor : given) {
    check_interrupt();
    const auto data = tensor.host();
    const std::span masses(data.get(), static_cast<std::size_t>(tensor.size()));
    const auto [total, least] = zspace::density_sums().summarise(masses);
    if (!std::isfinite(total) || total <= 0.0 || least < 0.0) check_entries(given);
    out.push_back({data, masses, total});
  }
  return out;
}

// Gives empty cells a share that is less than all others, so that divergences are finite.
std::vector<Density> filled(std::vector<Density> densities) {
  for (Density& density : densities) {
    double least = kFloor * density.total;
    double empty_cells = 0.0;
    for (const double mass : density.masses) {
      least = mass > 0.0 ? std::min(least, mass) : least;
      empty_cells += mass > 0.0 ? 0.0 : 1.0;
    }
    density.total += empty_cells * least;
    density.empty = least / density.total;
  }
  return densities;
}

std::vector<Numbers> shares_of(const std::vector<Density>& densities) {
  std::vector<Numbers> out(densities.size());
  std::ranges::transform(densities, out.begin(), &Density::shares);
  return out;
}

// −Σ p·logs over the cells where p is positive. For p's own logarithms, this is its entropy.
double cross_entropy_of(const Numbers& p, const Numbers& logs) {
  double sum = 0.0;
  for (std::size_t i = 0; i < p.size(); ++i) sum -= p[i] > 0 ? p[i] * logs[i] : 0.0;
  return sum;
}

// The pairs u > v whose difference counts.
using Pairs = std::vector<std::pair<std::size_t, std::size_t>>;
Pairs coupled_pairs(const BarycenterOptions& options, std::size_t count) {
  Pairs out;
  if (!options.coupling || options.beta_j == 0.0) return out;
  const auto host = options.coupling->host();
  const float* j = host.get();
  for (std::size_t u = 0; u < count; ++u) {
    for (std::size_t v = 0; v < u; ++v) {
      if (j[u * count + v] != 0 || j[v * count + u] != 0) out.emplace_back(u, v);
    }
  }
  return out;
}

// D_uv for each pair.
Numbers pair_distances(const std::vector<Density>& densities, const Pairs& pairs,
                       const std::optional<zspace::Transport>& transport) {
  Numbers out;
  if (pairs.empty()) return out;
  const auto full = transport ? std::vector<Numbers>() : shares_of(filled(densities));
  std::vector<Numbers> logs(full.size());
  std::ranges::transform(full, logs.begin(), zspace::logarithms);
  const auto divergence = zspace::density_sums().symmetric_divergence;
  out.reserve(pairs.size());
  for (const auto& [u, v] : pairs) {
    out.push_back(transport ? transport->distance(u, v)
                            : divergence({full[u], logs[u]}, {full[v], logs[v]}));
  }
  return out;
}

// Σ_v J_uv min(D_uv, most) for each of `count` densities u.
Numbers disagreements(std::size_t count, const Pairs& pairs, const Numbers& distances,
                      const BarycenterOptions& options, double most = HUGE_VAL) {
  Numbers out(count, 0.0);
  if (pairs.empty()) return out;
  const auto host = options.coupling->host();
  const float* j = host.get();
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

// The weighted means of the densities' shares and of their logarithms, cell by cell. Both count
// only the cells that all densities of positive weight have: elsewhere they are 0 and −∞.
struct Pooled {
  Numbers means, logs;
};

Pooled pooled(const std::vector<Density>& densities, const Numbers& weights, double total) {
  const std::size_t cells = densities[0].masses.size();
  Pooled out{Numbers(cells), Numbers(cells)};
  const auto pool = zspace::density_sums().pool;
  parallel_blocks(
      std::ssize(out.logs), kBlockCells, [&](auto, std::int64_t begin, std::int64_t end) {
        const auto first = static_cast<std::size_t>(begin);
        std::vector<zspace::DensityCells> run;  // consecutive densities of one weight
        for (std::size_t u = 0; u < densities.size(); ++u) {
          if (weights[u] == 0.0) continue;
          const Density& density = densities[u];
          const auto masses = density.masses.subspan(first, static_cast<std::size_t>(end - begin));
          run.push_back({masses, 1.0 / density.total, density.empty});
          const bool continues = u + 1 < densities.size() && weights[u + 1] == weights[u];
          if (continues && run.size() < zspace::kMostPooled) continue;
          pool(run, weights[u] / total, &out.means[first], &out.logs[first]);
          run.clear();
        }
      });
  for (std::size_t i = 0; i < cells; ++i) {
    if (std::isinf(out.logs[i])) out.means[i] = 0.0;
  }
  return out;
}

// exp(power·logs)/Z by log-sum-exp. The maximum is subtracted first, since the power may be large.
Numbers normalised_power(Numbers logs, double power) {
  const double top = std::ranges::max(logs);
  for (double& v : logs) v = std::isinf(v) ? v : (v - top) * power;
  return normalised(zspace::exponentials(std::move(logs)));
}

Tensor as_tensor(const Numbers& p, Shape shape, DeviceId device) {
  return {shape.rows, shape.cols, std::span<const double>(p), {.device = device}};
}

using Stage = zspace::BarycenterStage;

// Returns Σ p·ln p and Σ p·logs over the cells where p is positive.
std::array<double, 2> sums_of_logs(const Numbers& p, const double* logs) {
  const Numbers own = zspace::logarithms(p);
  const auto product = [](double share, double log) {
    return share * std::max(log, zspace::kEmpty);
  };
  return {std::transform_reduce(p.begin(), p.end(), own.begin(), 0.0),
          std::transform_reduce(p.begin(), p.end(), logs, 0.0, std::plus(), product)};
}

// Straight from the weighted mean to the minimiser. A stage's energy Σ W_u·KL(p‖q_u) depends on the
// densities only through their mean logarithm.
std::vector<Stage> geometric_stages(const std::vector<Density>& densities, const Numbers& weights,
                                    double total, double effective, std::span<const double> alphas,
                                    const Tensor& like) {
  Pooled sums = pooled(densities, weights, total);
  require(std::ranges::max(sums.means) != 0.0, Errc::invalid_value, "barycenter",
          "no cell has mass in all densities, so their geometric mean is undefined. To move mass "
          "between cells, use the mode 'transport'");
  const Numbers start = normalised(std::move(sums.means));
  const Numbers best = normalised_power(sums.logs, total / effective);
  const std::int64_t cells = std::ssize(best);
  std::vector<Stage> out;
  for (const double alpha : alphas) {
    const Tensor density = Tensor::empty(like.rows(), like.cols(), DeviceId());
    auto* const shares = static_cast<float*>(host_view(*density.buffer()));
    std::vector<std::array<double, 2>> parts(static_cast<std::size_t>(cells / kBlockCells + 1));
    parallel_blocks(cells, kBlockCells, [&](std::int64_t k, std::int64_t begin, std::int64_t end) {
      Numbers p(static_cast<std::size_t>(end - begin));
      std::transform(start.begin() + begin, start.begin() + end, best.begin() + begin, p.begin(),
                     [alpha](double from, double to) { return (1.0 - alpha) * from + alpha * to; });
      std::ranges::transform(p, shares + begin, [](double x) { return static_cast<float>(x); });
      parts.data()[k] = sums_of_logs(p, sums.logs.data() + begin);
    });

    double entropy = 0.0, cross_entropy = 0.0;
    for (const auto& [own, other] : parts) {
      entropy -= own;
      cross_entropy -= other;
    }
    const double divergence = std::max(cross_entropy - entropy, 0.0);
    out.push_back({density.to(like.device()), total * divergence, entropy});
  }
  return out;
}

// Returns whether the densities share a GPU, and no option needs them on the host.
bool pools_on_gpu(std::span<const Tensor> densities, const BarycenterOptions& options) {
  const DeviceId device = densities[0].device();
  return !device.is_cpu() && densities[0].size() > 0 && !options.coupling && !options.reweight &&
         !options.positions && options.mode == BarycenterMode::geometric &&
         std::ranges::all_of(densities, [&](const Tensor& x) { return x.device() == device; });
}

ZSpaceBarycenter result_of(const std::vector<Stage>& solved, const Numbers& weights,
                           double effective, double coupling, const BarycenterOptions& options) {
  const auto alphas = std::span(kAlphas).last(solved.size());
  const bool lacks_energies = options.mode == BarycenterMode::transport && !options.energies;
  std::vector<BarycenterIntermediate> stages;
  for (std::size_t k = 0; k < solved.size(); ++k) {
    const auto& [density, energy, entropy] = solved[k];
    const double objective = energy - options.entropy_weight * entropy + coupling;
    const bool is_left_out = lacks_energies && std::isnan(energy);
    zspace::check_finite(kName, "objective", is_left_out ? coupling : objective);
    stages.push_back({alphas[k], density, energy, entropy, objective});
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
  for (const Tensor& density : densities) {
    detail::check_matrices("z_space_barycenter", density);
    require(!is_recorded({&density}), Errc::unsupported, "z_space_barycenter",
            "densities: got a tracked tensor, but a barycenter has no gradient: detach() it");
  }
  Numbers weights = given ? *given : Numbers(densities.size(), 1.0);
  check_weights(densities, weights, options);
  const Shape shape = densities[0].shape();
  for (std::size_t u = 1; u < densities.size(); ++u) {
    check_same_shape(kName, text("density ", u), densities[u].shape(), shape);
  }
  const auto alphas = std::span(kAlphas).last(options.intermediates ? kAlphas.size() : 1);
  const double total = std::accumulate(weights.begin(), weights.end(), 0.0);
  const double effective = total + options.entropy_weight;
  if (pools_on_gpu(densities, options)) {
    const auto stages =
        zspace::geometric_stages_on_gpu(densities, weights, total / effective, alphas);
    if (!stages.empty()) return result_of(stages, weights, effective, 0.0, options);
  }

  const std::vector<Density> on_host = checked_densities(densities);
  check_coupling(options, densities.size());
  check_positions(options, shape.size());
  const Pairs pairs = coupled_pairs(options, densities.size());
  const LongCall call(kName, zspace::Transport::kUnits * (std::ssize(pairs) + std::ssize(alphas)));
  std::vector<Numbers> shares;
  std::optional<zspace::Transport> transport;
  if (options.mode == BarycenterMode::transport) {
    shares = shares_of(on_host);
    transport.emplace(shares, shape,
                      options.positions ? options.positions->data() : std::vector<float>());
  }

  // How much the densities differ, and what that does to their weights.
  const Numbers distances = pair_distances(on_host, pairs, transport);
  Numbers differences = disagreements(densities.size(), pairs, distances, options);
  const double coupling =
      0.5 * options.beta_j * std::accumulate(differences.begin(), differences.end(), 0.0);
  if (options.reweight && transport) {
    const double most = most_distance(distances, options.beta_j);
    differences = disagreements(densities.size(), pairs, distances, options, most);
  }
  if (options.reweight) weights = reweighted(weights, differences, options.beta_j);

  std::vector<Stage> solved;
  if (transport) {
    for (const double alpha : alphas) {
      const auto [p, energy] = transport->stage(weights, alpha, options.energies);
      const double entropy = cross_entropy_of(p, zspace::logarithms(p));
      solved.push_back({as_tensor(p, shape, densities[0].device()), energy, entropy});
    }
  } else {
    solved = geometric_stages(on_host, weights, total, effective, alphas, densities[0]);
  }
  return result_of(solved, weights, effective, coupling, options);
}

}  // namespace spiraltorch
