// A GPU's kernel for the geometric barycenter of densities.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "runtime/offer.hpp"
#include "spiraltorch/runtime/kernel.hpp"

namespace spiraltorch {

/// With L the weighted mean of the logarithms of the masses, the barycenter is proportional to
/// exp(power·L). A stage lies at the fraction alpha of the way from the densities' weighted mean to
/// it. Both count only the cells that all densities of positive weight have.
struct BarycenterJob {
  std::span<const KernelOperand> densities;  ///< contiguous, of one size
  std::span<const double> weights;           ///< their sum is 1
  double power = 1.0;
  std::span<const double> alphas;
  std::span<const KernelOperand> stages;  ///< receive a density p for each alpha
};

/// What the host reads. A number is not finite if a density is invalid, no cell has mass in all
/// densities, or a sum leaves float32's range.
struct BarycenterSums {
  std::vector<double> masses;       ///< of each density
  std::vector<double> entropies;    ///< −Σ p·log p of each stage
  std::vector<double> divergences;  ///< Σ p·(log p − L) of each stage
};

/// An optional feature (see `offer_of`). It waits once, and returns nothing if a density exceeds
/// the largest binding.
using BarycenterKernel = std::optional<BarycenterSums> (*)(const BarycenterJob& job);

}  // namespace spiraltorch
