#include "zspace/gpu_barycenter.hpp"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <numeric>

#include "ops/launch.hpp"
#include "runtime/barycenter_kernel.hpp"

namespace spiraltorch::zspace {
namespace {

bool are_in_range(const BarycenterSums& sums) {
  const auto are_finite = [](const std::vector<double>& all) {
    return std::ranges::all_of(all, [](double x) { return std::isfinite(x); });
  };
  constexpr double kLeastMass = 1e-20;  // below it, subnormal cells could matter
  return are_finite(sums.masses) && are_finite(sums.entropies) && are_finite(sums.divergences) &&
         std::ranges::min(sums.masses) >= kLeastMass;
}

}  // namespace

std::vector<BarycenterStage> geometric_stages_on_gpu(std::span<const Tensor> densities,
                                                     std::span<const double> weights, double power,
                                                     std::span<const double> alphas) {
  const Tensor& like = densities[0];
  const BarycenterKernel kernel = offer_of<BarycenterKernel>(like.device().type);
  if (kernel == nullptr) {
    return {};
  }

  const double total = std::accumulate(weights.begin(), weights.end(), 0.0);
  std::vector<double> shares;
  std::vector<KernelOperand> in, out;
  for (std::size_t u = 0; u < densities.size(); ++u) {
    shares.push_back(weights[u] / total);
    in.push_back(ops::operand_of(densities[u]));
  }
  std::vector<BarycenterStage> stages;
  for (std::size_t k = 0; k < alphas.size(); ++k) {
    stages.push_back({Tensor::empty(like.rows(), like.cols(), like.device()), 0.0, 0.0});
    out.push_back(ops::operand_of(stages.back().density));
  }
  const auto sums = kernel({in, shares, power, alphas, out});
  if (!sums || !are_in_range(*sums)) {
    return {};
  }

  // The kernel's logarithms are those of the masses, and not of their shares.
  double log_of_mass = 0.0;
  for (std::size_t u = 0; u < shares.size(); ++u) {
    log_of_mass += shares[u] * std::log(sums->masses[u]);
  }
  for (std::size_t k = 0; k < stages.size(); ++k) {
    stages[k].entropy = sums->entropies[k];
    stages[k].energy = total * std::max(sums->divergences[k] + log_of_mass, 0.0);
  }
  return stages;
}

}  // namespace spiraltorch::zspace
