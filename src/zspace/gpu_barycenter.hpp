// The geometric barycenter of densities on a GPU.
#pragma once

#include <span>
#include <vector>

#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::zspace {

/// A density on the way from the weighted mean to the barycenter.
struct BarycenterStage {
  Tensor density;
  double energy, entropy;
};

/// Returns a stage for each of `alphas`, with one wait. The barycenter is proportional to the
/// weighted geometric mean to the given power. Returns no stages if a density is invalid, no cell
/// has mass in all densities, or a sum leaves float32's range: the host then finds out which.
[[nodiscard]] std::vector<BarycenterStage> geometric_stages_on_gpu(
    std::span<const Tensor> densities, std::span<const double> weights, double power,
    std::span<const double> alphas);

}  // namespace spiraltorch::zspace
