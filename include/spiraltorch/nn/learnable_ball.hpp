// A Poincaré ball with a trainable curvature.
#pragma once

#include <optional>
#include <string>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// A Poincaré ball whose curvature is trained: −exp(p) for the parameter p, `log_curvature`. The
/// operations are those of `PoincareBall`, with gradients by the curvature too; called as a layer
/// it is `expmap0`, which makes points of features.
///
/// All curvatures are one ball in different units: √κ·x is x in the ball of curvature −1. So
/// `from_unit(layer(to_unit(x)))` runs layers of curvature −1, and operations that are missing
/// here, in this ball. float32 rounds once more on either way.
///
/// @code
///   LearnableBall ball(-1.0);
///   const Tensor d = ball.dist(ball(Tensor(1, 2, {1, 2})), ball(Tensor(1, 2, {2, 1})));
///   d.backward();  // also to ball.log_curvature()
/// @endcode
class SPIRALTORCH_API LearnableBall final : public Module {
 public:
  /// `curvature` is the initial value, as for `PoincareBall`.
  explicit LearnableBall(double curvature = -1.0, std::string name = "ball");
  Tensor forward(const Tensor& input) override { return expmap0(input); }
  [[nodiscard]] const Parameter& log_curvature() const noexcept { return log_curvature_; }
  /// The current curvature as a tracked (1,1) tensor.
  [[nodiscard]] Tensor curvature() const;
  [[nodiscard]] std::string repr() const override;

  /// Rescales points, tangent vectors or distances to the ball of curvature −1.
  [[nodiscard]] Tensor to_unit(const Tensor& x) const;
  /// The inverse of `to_unit`.
  [[nodiscard]] Tensor from_unit(const Tensor& x) const;

  /// x, or its radial projection if it lies beyond the clipping radius.
  [[nodiscard]] Tensor project(const Tensor& x) const;
  /// The exponential map at the origin.
  [[nodiscard]] Tensor expmap0(const Tensor& v) const;
  /// The logarithmic map at the origin.
  [[nodiscard]] Tensor logmap0(const Tensor& y) const;
  /// The exponential map at x.
  [[nodiscard]] Tensor expmap(const Tensor& x, const Tensor& v) const;
  /// The tangent vector at x whose exponential is y.
  [[nodiscard]] Tensor logmap(const Tensor& x, const Tensor& y) const;
  /// x ⊕ y.
  [[nodiscard]] Tensor mobius_add(const Tensor& x, const Tensor& y) const;
  /// The point at t of the geodesic from x (0) to y (1).
  [[nodiscard]] Tensor geodesic(const Tensor& x, const Tensor& y, const Scalars& t) const;
  /// (r,1): geodesic distances, squared on demand.
  [[nodiscard]] Tensor dist(const Tensor& x, const Tensor& y, bool squared = false) const;
  /// (r,s) distances of all pairs of rows; without y of x to itself.
  [[nodiscard]] Tensor dist_matrix(const Tensor& x, const std::optional<Tensor>& y = {}) const;

 private:
  [[nodiscard]] std::vector<Parameter*> kept_parameters() override { return {&log_curvature_}; }
  [[nodiscard]] Tensor root() const;
  PoincareBall unit_{-1.0};
  double first_;
  std::string name_;
  Parameter log_curvature_;
};

}  // namespace spiraltorch::nn
