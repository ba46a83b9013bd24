// A hyperboloid with a trainable curvature.
#pragma once

#include <optional>
#include <string>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/geometry/lorentz.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// A hyperboloid whose curvature −exp(p) is trained, as in `LearnableBall`. It has the operations
/// of `Lorentz`, which are also differentiable with respect to the curvature. Called as a layer, it
/// maps c features to a point of c + 1 columns by `expmap0(lift(x))`.
///
/// `from_unit(layer(to_unit(x)))` runs a layer of curvature −1 on this hyperboloid.
class SPIRALTORCH_API LearnableLorentz final : public Module {
 public:
  /// Creates the hyperboloid with the initial `curvature`. Throws `InvalidArgument` (`curvature`)
  /// if `Lorentz` would reject that value.
  explicit LearnableLorentz(double curvature = -1.0, std::string name = "lorentz");
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] const Parameter& log_curvature() const noexcept SPIRALTORCH_BOUND {
    return log_curvature_;
  }
  /// Returns the current curvature as a tracked (1,1) tensor.
  [[nodiscard]] Tensor curvature() const;
  /// Returns 1/√κ as a tracked (1,1) tensor.
  [[nodiscard]] Tensor radius() const;
  /// Returns the hyperboloid of the current curvature.
  [[nodiscard]] Lorentz frozen() const;
  [[nodiscard]] std::string repr() const override;
  [[nodiscard]] LayerSpaces layer_spaces() const override;

  /// Rescales points, tangent vectors or distances to the hyperboloid of curvature −1.
  [[nodiscard]] Tensor to_unit(const Tensor& x) const;
  /// Inverts `to_unit`.
  [[nodiscard]] Tensor from_unit(const Tensor& x) const;

  // `Lorentz` documents the following operations.
  [[nodiscard]] Tensor lift(const Tensor& t) const { return unit_.lift(t); }
  [[nodiscard]] Tensor drop(const Tensor& t) const { return unit_.drop(t); }
  [[nodiscard]] Tensor project(const Tensor& x) const;
  [[nodiscard]] Tensor expmap0(const Tensor& v) const;
  [[nodiscard]] Tensor logmap0(const Tensor& y) const;
  [[nodiscard]] Tensor expmap(const Tensor& x, const Tensor& v) const;
  [[nodiscard]] Tensor logmap(const Tensor& x, const Tensor& y) const;
  [[nodiscard]] Tensor geodesic(const Tensor& x, const Tensor& y, const Scalars& t) const;
  [[nodiscard]] Tensor dist(const Tensor& x, const Tensor& y, bool squared = false) const;
  [[nodiscard]] Tensor dist_matrix(const Tensor& x, const std::optional<Tensor>& y = {}) const;
  [[nodiscard]] Tensor mobius_add(const Tensor& x, const Tensor& y) const;
  [[nodiscard]] Tensor mobius_scalar(const Scalars& t, const Tensor& x) const;
  [[nodiscard]] Tensor mobius_matvec(const Tensor& m, const Tensor& x) const;
  [[nodiscard]] Tensor gyration(const Tensor& a, const Tensor& b, const Tensor& v) const;
  [[nodiscard]] Tensor parallel_transport(const Tensor& x, const Tensor& y, const Tensor& v) const;
  [[nodiscard]] Tensor conformal_factor(const Tensor& x) const;
  [[nodiscard]] Tensor egrad2rgrad(const Tensor& x, const Tensor& g) const;
  [[nodiscard]] Tensor gyromidpoint(const Tensor& x, const Weights& weights = {}) const;
  [[nodiscard]] Tensor frechet_mean(const Tensor& x, const Weights& weights = {}, double tol = 1e-9,
                                    std::int64_t max_iter = 1000) const;
  [[nodiscard]] Tensor from_poincare(const Tensor& p) const;
  [[nodiscard]] Tensor to_poincare(const Tensor& x) const;
  [[nodiscard]] Tensor from_poincare_tangent(const Tensor& p, const Tensor& w) const;
  [[nodiscard]] Tensor to_poincare_tangent(const Tensor& x, const Tensor& v) const;

 private:
  friend struct detail::BuiltInLayers;
  [[nodiscard]] std::vector<Parameter*> kept_parameters() override { return {&log_curvature_}; }
  double first_;
  std::string name_;
  Parameter log_curvature_;
  Lorentz unit_{-1.0};
};

}  // namespace spiraltorch::nn
