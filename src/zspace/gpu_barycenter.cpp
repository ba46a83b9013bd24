#include "zspace/gpu_barycenter.hpp"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <numeric>

#include "ops/temporary.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/runtime/buffer.hpp"
#include "spiraltorch/tensor/autograd.hpp"

namespace spiraltorch::zspace {
namespace {

// It lies below the logarithm of every positive float32, and stands for −∞ in products with 0.
constexpr double kLowestLog = -200.0;

// Sums over the densities. Logarithms are those of the masses, so that no division underflows.
struct PooledOnGpu {
  Tensor logs, means;
  std::vector<Tensor> leasts;  // each block's smallest mass
  std::vector<Tensor> totals;  // each density's mass, in the order of `weights`
  std::vector<double> weights;

  // Adds some densities. Their weights are all positive or all 0, and sum to at most 1.
  void add(std::span<const Tensor> densities, std::span<const std::size_t> chosen,
           std::span<const double> shares, bool wants_means) {
    const auto bytes = static_cast<std::size_t>(densities[0].size()) * sizeof(float);
    const Tensor block =
        Tensor::empty(std::ssize(chosen), densities[0].size(), densities[0].device());
    std::vector<double> own;
    for (const std::size_t u : chosen) {
      copy_bytes(*densities[u].buffer(), 0, *block.buffer(), own.size() * bytes, bytes);
      own.push_back(shares[u]);
    }
    weights.insert(weights.end(), own.begin(), own.end());
    leasts.push_back(ops::min(block));
    totals.push_back(ops::sum(block, Axis::cols));
    if (own[0] == 0.0) return;

    const auto accumulate = [&own](Tensor& sum, const Tensor& terms) {
      const Tensor part = ops::weighted_sum(terms, own);
      sum = sum.defined() ? sum + part : part;
    };
    accumulate(logs, block.log());
    if (wants_means) accumulate(means, block / totals.back());
  }
};

PooledOnGpu pooled_on_gpu(std::span<const Tensor> densities, std::span<const double> shares,
                          bool wants_means) {
  std::vector<std::size_t> order(densities.size());
  std::iota(order.begin(), order.end(), std::size_t{0});
  const auto has_weight = [&](std::size_t u) { return shares[u] > 0; };
  const auto used = static_cast<std::size_t>(
      std::stable_partition(order.begin(), order.end(), has_weight) - order.begin());
  const std::int64_t room =
      std::min<std::int64_t>(ops::most_temporary_numbers(densities[0].device()), 1 << 26);
  const auto most = static_cast<std::size_t>(std::max<std::int64_t>(1, room / densities[0].size()));

  PooledOnGpu out;
  const std::span<const std::size_t> all = order;
  for (const auto part : {all.first(used), all.subspan(used)}) {
    for (std::size_t first = 0; first < part.size(); first += most) {
      out.add(densities, part.subspan(first, std::min(most, part.size() - first)), shares,
              wants_means);
    }
  }
  return out;
}

// Returns a row for each stage. The weighted mean counts only the cells that all densities have.
Tensor stage_rows(const PooledOnGpu& pooled, double power, std::span<const double> alphas) {
  Tensor best =
      ops::softmax(power == 1.0 ? pooled.logs : (pooled.logs - pooled.logs.max()) * power);
  if (!pooled.means.defined()) return best;
  const Tensor common = pooled.means * ops::clamp(pooled.logs - kLowestLog, 0.0, 1.0);
  const Tensor along(std::ssize(alphas), 1, alphas, {.device = best.device()});
  return common / common.sum() * (1.0 - along) + best * along;
}

}  // namespace

std::vector<BarycenterStage> geometric_stages_on_gpu(std::span<const Tensor> densities,
                                                     std::span<const double> weights, double power,
                                                     std::span<const double> alphas) {
  const NoGrad guard;
  const double total = std::accumulate(weights.begin(), weights.end(), 0.0);
  std::vector<double> shares;
  for (const double weight : weights) shares.push_back(weight / total);
  const PooledOnGpu pooled = pooled_on_gpu(densities, shares, alphas.size() > 1);
  const Tensor rows = stage_rows(pooled, power, alphas);

  // Give each stage a tensor of its own.
  std::vector<BarycenterStage> stages;
  const auto bytes = static_cast<std::size_t>(rows.cols()) * sizeof(float);
  for (std::size_t k = 0; k < alphas.size(); ++k) {
    const Tensor density = Tensor::empty(densities[0].rows(), densities[0].cols(), rows.device());
    copy_bytes(*rows.buffer(), k * bytes, *density.buffer(), 0, bytes);
    stages.push_back({density, 0.0, 0.0});
  }

  // Read Σ p·log p and Σ p·(log p − logs) of each stage, with what shows invalid densities.
  const Tensor own_logs = ops::clamp(rows.log(), kLowestLog, {});
  std::vector parts{
      ops::sum(rows * own_logs, Axis::cols),
      ops::sum(rows * (own_logs - ops::clamp(pooled.logs, kLowestLog, {})), Axis::cols)};
  parts.insert(parts.end(), pooled.totals.begin(), pooled.totals.end());
  parts.insert(parts.end(), pooled.leasts.begin(), pooled.leasts.end());
  const std::vector<float> numbers = Tensor::cat_rows(parts).data();
  const auto masses = std::span(numbers).subspan(2 * alphas.size(), densities.size());
  const auto leasts = std::span(numbers).last(pooled.leasts.size());
  if (!std::ranges::all_of(numbers, [](float x) { return std::isfinite(x); }) ||
      std::ranges::min(masses) < 1e-20F || std::ranges::min(leasts) < 0) {
    return {};
  }

  double log_of_mass = 0.0;
  for (std::size_t u = 0; u < masses.size(); ++u) {
    log_of_mass += pooled.weights[u] * std::log(double{masses[u]});
  }
  for (std::size_t k = 0; k < stages.size(); ++k) {
    stages[k].entropy = 0.0 - numbers[k];
    stages[k].energy = total * std::max(numbers[stages.size() + k] + log_of_mass, 0.0);
  }
  return stages;
}

}  // namespace spiraltorch::zspace
