// The Poincaré fully connected layer of Hyperbolic Neural Networks++.
#pragma once

#include <cstdint>
#include <string>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// Settings of `PoincareFC`.
struct PoincareFCOptions {
  double gain = 1.0;      ///< scales the initial weights
  double rim = kBallMax;  ///< the clipping radius, as in `PoincareBall`
};

/// The fully connected layer of Hyperbolic Neural Networks++ (Shimizu, Mukuta & Harada 2021). Let
/// v_k(x) be logit k of `PoincareMLR`. The layer returns the point y that has the signed distance
/// v_k(x) from each coordinate hyperplane k: y = w/(1 + √(1 + κ‖w‖²)), with w_k = sinh(√κ v_k)/√κ.
/// Column k of the weight W is the normal of a hyperplane, and the offset r_k is half that
/// hyperplane's signed distance from 0. Near 0, y ≈ 2xW. The initial weights lie within
/// ±gain/(2√in), which matches the scale of `PoincareLinear`. A square weight starts near gain/2
/// times the identity. A batch of B rows takes O(B·in·out) time.
class SPIRALTORCH_API PoincareFC final : public Module {
 public:
  PoincareFC(std::int64_t input_dim, std::int64_t output_dim, double curvature = -1.0,
             std::string name = "poincare_fc", PoincareFCOptions options = {});
  /// Creates the layer with the default name.
  template <int = 0>
  PoincareFC(std::int64_t input_dim, std::int64_t output_dim, double curvature,
             PoincareFCOptions options)
      : PoincareFC(input_dim, output_dim, curvature, "poincare_fc", options) {}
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
  PoincareFCOptions options_;
  Parameter weight_;
  Parameter offset_;
};

}  // namespace spiraltorch::nn
