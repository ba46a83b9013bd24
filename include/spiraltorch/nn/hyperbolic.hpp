#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// Settings of `PoincareLinear`.
struct PoincareLinearOptions {
  bool bias = true;       ///< whether there is a b
  double gain = 1.0;      ///< factor of W's first values
  double rim = kBallMax;  ///< as of `PoincareBall`
};

/// y = (W⊗x) ⊕ b in the ball (Ganea, Bécigneul & Hofmann 2018), `mobius_matvec` and `mobius_add`: W
/// of shape (input_dim, output_dim), at first symmetric within gain/√in, or near gain times the
/// identity if it is square; b a point, at first 0. Composes like a matrix; orthogonal W are
/// isometries. O(B·in·out).
class SPIRALTORCH_API PoincareLinear final : public Module {
 public:
  PoincareLinear(std::int64_t input_dim, std::int64_t output_dim, double curvature = -1.0,
                 std::string name = "poincare_linear", PoincareLinearOptions options = {});
  /// The same with the default name.
  template <int = 0>
  PoincareLinear(std::int64_t input_dim, std::int64_t output_dim, double curvature,
                 PoincareLinearOptions options)
      : PoincareLinear(input_dim, output_dim, curvature, "poincare_linear", options) {}
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] double curvature() const noexcept { return ball_.curvature(); }
  [[nodiscard]] const Parameter& weight() const noexcept SPIRALTORCH_BOUND { return weight_; }
  [[nodiscard]] const std::optional<Parameter>& bias() const noexcept SPIRALTORCH_BOUND {
    return bias_;
  }
  [[nodiscard]] std::string repr() const override;
  [[nodiscard]] LayerSpaces layer_spaces() const override;

 private:
  friend struct detail::BuiltInLayers;
  [[nodiscard]] std::vector<Parameter*> kept_parameters() override;
  PoincareBall ball_;
  std::string name_;
  PoincareLinearOptions options_;
  Parameter weight_;
  std::optional<Parameter> bias_;
};

/// Settings of `PoincareMLR`.
struct PoincareMLROptions {
  double gain = 1.0;      ///< factor of the weight's first values
  double rim = kBallMax;  ///< as of `PoincareBall`
  /// Multiplies the logits and divides the initial weights, so that Adam moves the logits that much
  /// faster. Stored weights need the value that they were trained with.
  double logit_scale = 1.0;
};

/// Logits from signed distances to hyperplanes, in the form of Shimizu, Mukuta & Harada (2021):
/// column z_k of the weight is a normal, offset r_k half its signed distance from 0,
/// v_k(x) = (2‖z_k‖/√κ)·asinh(λ_x√κ⟨x, ẑ_k⟩cosh(2√κ r_k) − (λ_x−1)sinh(2√κ r_k)), x ← Πx;
/// 0 with derivative 0 where z_k = 0. κ → 0: 4(⟨x,z⟩ − r‖z‖). Train with `CrossEntropy`.
/// O(B·dim·classes).
class SPIRALTORCH_API PoincareMLR final : public Module {
 public:
  PoincareMLR(std::int64_t dim, std::int64_t classes, double curvature = -1.0,
              std::string name = "poincare_mlr", PoincareMLROptions options = {});
  /// The same with the default name.
  template <int = 0>
  PoincareMLR(std::int64_t dim, std::int64_t classes, double curvature, PoincareMLROptions options)
      : PoincareMLR(dim, classes, curvature, "poincare_mlr", options) {}
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] double curvature() const noexcept { return ball_.curvature(); }
  [[nodiscard]] const Parameter& weight() const noexcept SPIRALTORCH_BOUND { return weight_; }
  [[nodiscard]] const Parameter& offset() const noexcept SPIRALTORCH_BOUND { return offset_; }
  [[nodiscard]] std::string repr() const override;
  [[nodiscard]] LayerSpaces layer_spaces() const override;

 private:
  friend struct detail::BuiltInLayers;
  [[nodiscard]] std::vector<Parameter*> kept_parameters() override { return {&weight_, &offset_}; }
  PoincareBall ball_;
  std::string name_;
  PoincareMLROptions options_;
  Parameter weight_;
  Parameter offset_;
};

}  // namespace spiraltorch::nn
