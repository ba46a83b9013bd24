// Wasserstein barycenters of densities.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <span>
#include <tuple>
#include <vector>

#include "spiraltorch/base/shape.hpp"
#include "spiraltorch/tensor/tensor.hpp"
#include "zspace/soft_costs.hpp"
#include "zspace/transport_plan.hpp"

namespace spiraltorch::zspace {

/// Normalised densities on the row-major cells of a grid, or on cells at `positions`.
struct TransportProblem {
  const std::vector<std::vector<double>>& shares;
  const std::vector<double>& weights;
  Shape shape;
  const std::optional<Tensor>& positions;
};

struct TransportStage {
  std::vector<double> density;
  double energy;  ///< Σ W_u · squared transport distance to density u
};

/// The limit for cells at arbitrary positions, which need an N × N kernel.
constexpr std::int64_t kMostPositions = 2048;

/// The barycenter for the weights (1−α)·e₁ + α·W/ΣW, for each α.
[[nodiscard]] std::vector<TransportStage> transport_stages(const TransportProblem& problem,
                                                           std::span<const double> alphas);

/// The barycenter in all other cases, by entropic optimal transport with a correction for its blur.
class EntropicBarycenter {
 public:
  explicit EntropicBarycenter(const TransportProblem& problem);
  [[nodiscard]] TransportStage solve(const std::vector<double>& shares_of_stage);

 private:
  using Numbers = std::vector<double>;
  using Ways = std::vector<std::pair<double, double>>;  // squared distances with their mass
  // The densities with positive weight in a stage. With `direct`, their plan needs no free centre.
  struct Mix {
    std::vector<std::size_t> active;
    Numbers factors;
    bool direct = false;
  };
  struct Pair {
    double distance = 0.0;  ///< mean squared transport distance
    double median = 0.0;    ///< with positions only
    std::vector<Numbers> potentials;
  };
  struct Spread {
    double mean, variance;
  };
  [[nodiscard]] Numbers framed(const Numbers& density) const;
  void deposit(double mass, const std::array<Spread, 2>& spread, Numbers& density) const;
  void add_on_grid(const TransportPlan& plan, const Mix& mix, const Numbers& centre,
                   TransportStage& out) const;
  void add(const TransportPlan& plan, const Mix& mix, double share, TransportStage& out) const;
  [[nodiscard]] TransportStage mixed(const Mix& mix);
  [[nodiscard]] double way(const Numbers& log_a, const Numbers& log_b, double epsilon,
                           Ways* cells = nullptr) const;
  [[nodiscard]] double own_way(const Numbers& density, double epsilon) const;
  [[nodiscard]] Pair between(const Numbers& a, const Numbers& b) const;
  const Pair& pair(std::size_t u, std::size_t v);
  [[nodiscard]] double extent(const Numbers& factors) const;
  void choose_blur(const Numbers& factors);

  const TransportProblem& problem_;
  bool grid_;
  Shape frame_;  // the grid with a margin, or (1, N) with positions
  SoftCosts costs_;
  std::vector<std::size_t> which_;  // each density's index among the distinct ones
  std::vector<Numbers> shares_;     // the distinct densities, on the frame's cells
  Numbers weights_;
  std::map<std::tuple<std::size_t, std::size_t, double>, Pair> pairs_;  // by ε too
  double blur_;  // ε: a barycenter's mass is spread by exp(−distance²/ε)
};

}  // namespace spiraltorch::zspace
