// Wasserstein distances and barycenters of densities.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "spiraltorch/base/shape.hpp"
#include "zspace/transport_cells.hpp"

namespace spiraltorch::zspace {

struct TransportStage {
  Numbers density;
  double energy;  ///< Σ W_u · squared transport distance to density u
};

/// Normalised densities on the cells of an image, or on cells at `positions` if there are any.
class Transport {
 public:
  /// The maximum number of progress units that `distance` or `stage` reports to the current
  /// `LongCall`.
  static constexpr std::int64_t kUnits = 1 << 16;

  /// Throws if there are too many cells. `shares` must outlive the object.
  Transport(const std::vector<Numbers>& shares, Shape shape, std::span<const float> positions);

  /// The squared distance between two of the densities.
  [[nodiscard]] double distance(std::size_t u, std::size_t v) const;
  /// Returns the barycenter for the weights (1 − α)·e₁ + α·W/ΣW, where W is `weights` and e₁
  /// selects the first density, and its energy for the weights W. If `solves_energy` is false and
  /// the energy would need further solves, it is NaN.
  [[nodiscard]] TransportStage stage(const Numbers& weights, double alpha,
                                     bool solves_energy) const;

 private:
  /// Returns the barycenter of cells that are not on one line, and its squared distance from each
  /// density (NaN where unknown).
  [[nodiscard]] std::pair<Numbers, Numbers> mixed(const Numbers& factors, std::int64_t units) const;

  const std::vector<Numbers>& shares_;
  std::size_t image_cols_ = 0;           // 0 with positions
  std::optional<TransportCells> cells_;  // unset for one row or column, which is solved exactly
};

}  // namespace spiraltorch::zspace
