// The vector kernels of the geometric barycenter. They read float32 masses and compute in double.
#pragma once

#include <cstddef>
#include <span>

namespace spiraltorch::zspace {

struct MassSummary {
  double total;  ///< not finite if a mass is not
  double least;
};

/// Cells of one density. A cell's probability is its mass times `scale`, or `empty` if it has none.
struct DensityCells {
  std::span<const float> masses;
  double scale;
  double empty;
};

/// Densities of equal weight share the logarithm of their product. A positive probability from
/// float32 masses exceeds 10⁻¹⁰⁰, so the product of this many stays within double's range.
constexpr std::size_t kMostPooled = 3;

/// The positive probabilities of a density's cells, and their logarithms.
struct LoggedDensity {
  std::span<const double> shares, logs;
};

/// The kernels, in one version for each instruction set.
struct DensitySums {
  MassSummary (*summarise)(std::span<const float> masses);
  /// Adds weight·q to `means` and weight·ln q to `logs`, for each cell's probability q in each of
  /// up to `kMostPooled` densities. Where a q is 0, `logs` becomes −∞.
  void (*pool)(std::span<const DensityCells> densities, double weight, double* means, double* logs);
  /// Returns KL(p‖q) + KL(q‖p) = Σ (p − q)(ln p − ln q), whose terms have one sign.
  double (*symmetric_divergence)(const LoggedDensity& p, const LoggedDensity& q);
};

[[nodiscard]] const DensitySums& density_sums();

}  // namespace spiraltorch::zspace
