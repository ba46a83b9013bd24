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

/// One stage between the weighted mean of the densities (α = 0) and their barycenter (α = 1); with
/// transport, between the first density and the barycenter.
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
  double kl_energy;  ///< Σ W_u KL(ρ‖ρ̂_u); with transport, Σ W_u · squared distance moved
  double entropy;    ///< S(ρ)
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
  /// With transport, (N, d): where the N cells lie, row by row; by default on a grid of step 1.
  std::optional<Tensor> positions{};
  /// Multiplies W_u by exp(−β Σ_v J_uv D_uv), D_uv = KL(ρ̂_u‖ρ̂_v) + KL(ρ̂_v‖ρ̂_u), and restores the
  /// sum of the weights: a density counts less the more it disagrees with those coupled to it.
  bool reweight = false;
};

/// argmin over the simplex of Σ W_u KL(ρ‖ρ̂_u) − γ S(ρ) + C in closed form: the one-sided KL
/// centroid (logarithmic opinion pool), tempered by W/(W+γ) (Genest & Zidek 1986; Nielsen & Nock
/// 2009). Densities are of one shape, each divided by its mass; a cell without any counts as the
/// least of the others, 1e-12 at most. Weights default to 1. C tells how
/// far the densities are apart, Σ β J_uv (KL(ρ̂_u‖ρ̂_v) + KL(ρ̂_v‖ρ̂_u)) / 2: it does not move the
/// result, but `reweight` does.
///
/// With `BarycenterMode::transport` the density whose mass is, by squared distance, the least way
/// from all: a peak at 12 and one at 52 meet at 32. Stage α is the barycenter for the weights
/// (1 − α)·e₁ + α·W/ΣW, so that [0, 1] leads from the first density to the second. One row or
/// column of cells is solved exactly, cells as evenly filled intervals (Agueh & Carlier 2011);
/// several rows, and `positions`, by entropic transport without its blur, with energies within some
/// percent.
///
/// Errors, in this order: `empty_input`; `length_mismatch`; `non_finite` (γ, β, weights);
/// `invalid_value` (a weight < 0, all 0); `degenerate_barycenter` (W + γ ≤ 0); `shape_mismatch`;
/// `non_finite`, `invalid_value` (entries; zero mass); J: `shape_mismatch`, `non_finite`;
/// positions: `invalid_value` (without transport; over 2048 cells), `shape_mismatch`, `non_finite`.
/// γ ≠ 0 with transport is `invalid_value`. Sums and energies that overflow double are
/// `non_finite`.
[[nodiscard]] SPIRALTORCH_API ZSpaceBarycenter
z_space_barycenter(List<Tensor> densities, const std::optional<std::vector<double>>& weights = {},
                   const BarycenterOptions& options = {});

}  // namespace spiraltorch
