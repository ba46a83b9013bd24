#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/list.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch {

/// One stage between the weighted mean of the densities on their common cells (α = 0) and their
/// barycenter (α = 1); with transport, between the first density and the barycenter.
struct BarycenterIntermediate {
  double interpolation;  ///< α
  Tensor density;
  double kl_energy;
  double entropy;
  double objective;
  using Values = std::tuple<double, Tensor, double, double, double>;
  /// The five values in this order, the density a copy.
  [[nodiscard]] SPIRALTORCH_API Values as_tuple() const;
  [[nodiscard]] SPIRALTORCH_API std::string repr() const;
};

/// The barycenter of densities and its energies; five intermediates with objectives that do not
/// increase.
struct ZSpaceBarycenter {
  Tensor density;
  double kl_energy;         ///< Σ W_u KL(ρ‖ρ̂_u); with transport, Σ W_u W₂²(ρ, ρ̂_u)
  double entropy;           ///< S(ρ)
  double coupling_energy;   ///< C
  double objective;         ///< F(ρ) = kl_energy − γ S + C
  double effective_weight;  ///< W + γ
  std::vector<BarycenterIntermediate> intermediates;
  std::vector<double> weights{};  ///< W_u as used: the given ones, unless `reweight` changed them
  [[nodiscard]] SPIRALTORCH_API std::string repr() const;
  /// Draws the stages into an SVG file: one row of cells as curves, several rows as heat maps, and
  /// with `colors`, (N, 3) shares of red, green and blue for the N cells, as bars of these colours.
  ///
  /// Errors: `empty_input` (no stages); `shape_mismatch`, `non_finite`, `invalid_value` (colours
  /// outside 0 … 1); `io`.
  SPIRALTORCH_API void view(const std::string& path,
                            const std::optional<Tensor>& colors = {}) const;
};

/// What lies between densities: `geometric` mixes them cell by cell, `transport` moves their mass.
enum class BarycenterMode : std::uint8_t { geometric, transport };
/// "geometric" or "transport", else `invalid_value`.
[[nodiscard]] SPIRALTORCH_API BarycenterMode parse_barycenter_mode(std::string_view name);

/// Weights of the terms of a barycenter's objective.
struct BarycenterOptions {
  double entropy_weight = 0.0;       ///< γ: > 0 smooths, < 0 sharpens; 0 with transport
  double beta_j = 0.0;               ///< β
  std::optional<Tensor> coupling{};  ///< J, (M, M)
  BarycenterMode mode = BarycenterMode::geometric;
  /// With transport, (N, d): where the N cells lie, row by row; by default on a grid of step 1. One
  /// row of N numbers puts the cells on a line.
  std::optional<Tensor> positions{};
  /// Multiplies W_u by exp(−β Σ_v J_uv D_uv) and restores the sum of the weights: a density counts
  /// less the more it differs from those coupled to it.
  bool reweight = false;
  /// Whether to compute all five stages. Otherwise `intermediates` holds only the last one, the
  /// barycenter. With transport each stage is a solve of its own.
  bool intermediates = true;
  /// With transport, whether to solve for the energies that do not come with the densities. For
  /// images whose mass moves by less than 9 cells, that takes 2 to 40 times as long as the
  /// density. If false, `kl_energy` and `objective` are NaN where they would need that.
  bool energies = true;
};

/// Computes the weighted average of densities. They are of one shape, and each is divided by its
/// mass. Weights default to 1.
///
/// The geometric mode minimises Σ W_u KL(ρ‖ρ̂_u) − γ S(ρ) in closed form, ρ ∝ Π ρ̂_u^(W_u/(W+γ))
/// (Genest & Zidek 1986; Nielsen & Nock 2009). So ρ is 0 wherever a density of positive weight is.
/// If no cell is left, it throws `invalid_value`.
///
/// `BarycenterMode::transport` minimises Σ W_u W₂²(ρ, ρ̂_u), where W₂² is the least mean squared
/// distance by which mass must move between cells (Agueh & Carlier 2011): a peak at 12 and one at
/// 52 meet at 32. Stage α is the barycenter for the weights (1 − α)·e₁ + α·W/ΣW, so that [0, 1]
/// leads from the first density to the second. `kl_energy` is that sum for the returned density,
/// within 1%; for one row or column it is measured before the result is binned into cells. The call
/// reports to a `ProgressScope` and can be interrupted.
///
/// Images, and `positions` that form a full, evenly spaced grid in any order, may have 2²⁰ cells,
/// 8,192 along an axis, and 2²⁴ in all densities together. For other positions the number of cells
/// times the number of cells with mass may be 2²⁴.
///
/// The coupling energy C = β/2 Σ J_uv D_uv measures how much the densities differ, and does not
/// move the result. D_uv is W₂²(ρ̂_u, ρ̂_v) with transport. Otherwise it is KL(ρ̂_u‖ρ̂_v) +
/// KL(ρ̂_v‖ρ̂_u), in which empty cells count as above, so that it is finite.
///
/// Errors, in this order: `empty_input`; `length_mismatch`; `non_finite` (γ, β, weights);
/// `invalid_value` (a weight < 0, all 0); `degenerate_barycenter` (W + γ ≤ 0); `shape_mismatch`;
/// `non_finite`, `invalid_value` (entries; zero mass); J: `shape_mismatch`, `non_finite`;
/// positions: `invalid_value` (without transport), `shape_mismatch`, `non_finite`; `invalid_value`
/// (too many cells). γ ≠ 0 with transport is `invalid_value`. Sums and energies that overflow
/// double are `non_finite`.
[[nodiscard]] SPIRALTORCH_API ZSpaceBarycenter
z_space_barycenter(List<Tensor> densities, const std::optional<std::vector<double>>& weights = {},
                   const BarycenterOptions& options = {});

}  // namespace spiraltorch
