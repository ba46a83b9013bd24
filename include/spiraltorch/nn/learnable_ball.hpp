// A Poincaré ball with a trainable curvature.
#pragma once

#include <optional>
#include <string>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/geometry/group_means.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// A Poincaré ball whose curvature is trained: −exp(p) for the parameter p, `log_curvature`. It has
/// the operations of `PoincareBall`, which are also differentiable with respect to the curvature.
/// Called as a layer, it maps features to points by `expmap0`.
///
/// Balls of all curvatures differ only in scale: a point x corresponds to √κ·x in the ball of
/// curvature −1. So `from_unit(layer(to_unit(x)))` runs layers of curvature −1 in this ball. Each
/// of the two conversions adds one float32 rounding.
///
/// @code
///   LearnableBall ball(-1.0);
///   const Tensor d = ball.dist(ball(Tensor(1, 2, {1, 2})), ball(Tensor(1, 2, {2, 1})));
///   d.backward();  // also to ball.log_curvature()
/// @endcode
class SPIRALTORCH_API LearnableBall final : public Module {
 public:
  /// Creates the ball with the initial `curvature`. `curvature` and `rim` are as for
  /// `PoincareBall`.
  explicit LearnableBall(double curvature = -1.0, std::string name = "ball", double rim = kBallMax);
  Tensor forward(const Tensor& input) override { return expmap0(input); }
  [[nodiscard]] const Parameter& log_curvature() const noexcept SPIRALTORCH_BOUND {
    return log_curvature_;
  }
  /// Returns the current curvature as a tracked (1,1) tensor.
  [[nodiscard]] Tensor curvature() const;
  /// Returns 1/√κ as a tracked (1,1) tensor.
  [[nodiscard]] Tensor radius() const;
  [[nodiscard]] double rim() const noexcept { return unit_.rim(); }
  /// Returns the ball of the current curvature, for operations without gradients such as `view`.
  [[nodiscard]] PoincareBall frozen() const;
  [[nodiscard]] std::string repr() const override;
  [[nodiscard]] LayerSpaces layer_spaces() const override;

  /// Rescales points, tangent vectors or distances to the ball of curvature −1.
  [[nodiscard]] Tensor to_unit(const Tensor& x) const;
  /// Inverts `to_unit`.
  [[nodiscard]] Tensor from_unit(const Tensor& x) const;

  /// Returns x, or its radial projection if it lies beyond the clipping radius.
  [[nodiscard]] Tensor project(const Tensor& x) const;
  /// Returns the exponential map at the origin.
  [[nodiscard]] Tensor expmap0(const Tensor& v) const;
  /// Returns the logarithmic map at the origin.
  [[nodiscard]] Tensor logmap0(const Tensor& y) const;
  /// Returns the exponential map at x.
  [[nodiscard]] Tensor expmap(const Tensor& x, const Tensor& v) const;
  /// Returns the tangent vector at x whose exponential is y.
  [[nodiscard]] Tensor logmap(const Tensor& x, const Tensor& y) const;
  /// Returns x ⊕ y.
  [[nodiscard]] Tensor mobius_add(const Tensor& x, const Tensor& y) const;
  /// Returns the point at t of the geodesic from x (0) to y (1).
  [[nodiscard]] Tensor geodesic(const Tensor& x, const Tensor& y, const Scalars& t) const;
  /// Returns the (r,1) geodesic distances, or with `squared` their squares.
  [[nodiscard]] Tensor dist(const Tensor& x, const Tensor& y, bool squared = false) const;
  /// Returns the (r,s) distances between all rows of x and all rows of y, which is x by default.
  [[nodiscard]] Tensor dist_matrix(const Tensor& x, const std::optional<Tensor>& y = {}) const;

  // `PoincareBall` and `geometry::group_means` document the following operations.
  [[nodiscard]] Tensor mobius_scalar(const Scalars& t, const Tensor& x) const;
  [[nodiscard]] Tensor mobius_matvec(const Tensor& m, const Tensor& x) const;
  [[nodiscard]] Tensor gyration(const Tensor& a, const Tensor& b, const Tensor& v) const;
  [[nodiscard]] Tensor parallel_transport(const Tensor& x, const Tensor& y, const Tensor& v) const;
  [[nodiscard]] Tensor conformal_factor(const Tensor& x) const;
  [[nodiscard]] Tensor egrad2rgrad(const Tensor& x, const Tensor& g) const;
  [[nodiscard]] Tensor gyromidpoint(const Tensor& x, const Weights& weights = {}) const;
  [[nodiscard]] Tensor frechet_mean(const Tensor& x, const Weights& weights = {}, double tol = 1e-9,
                                    std::int64_t max_iter = 1000) const;
  [[nodiscard]] Tensor group_means(const Tensor& x, const IndexTensor& groups,
                                   const geometry::GroupMeansOptions& options = {}) const;
  [[nodiscard]] Tensor to_lorentz(const Tensor& x) const;
  [[nodiscard]] Tensor import(const Tensor& x) const;
  [[nodiscard]] double product_dist(const Tensor& x, const Tensor& y) const;

 private:
  friend struct detail::BuiltInLayers;
  [[nodiscard]] std::vector<Parameter*> kept_parameters() override { return {&log_curvature_}; }
  double first_;
  std::string name_;
  Parameter log_curvature_;
  PoincareBall unit_;
};

}  // namespace spiraltorch::nn
