// Linear and classification layers on the hyperboloid.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/geometry/lorentz.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// Settings of `LorentzLinear`.
struct LorentzLinearOptions {
  bool bias = true;   ///< whether to add the bias b
  double gain = 1.0;  ///< scales the initial weights
};

/// The fully hyperbolic linear layer (Chen et al. 2022; Bdeir et al. 2024). The result's spatial
/// coordinates are xW + b, for the input x, the weight W and the bias b. Its time coordinate is
/// computed so that it lies on the hyperboloid.
///
/// Sizes count spatial coordinates, so a point has one more column. The weight is (input_dim + 1,
/// output_dim), and its first row multiplies the time coordinate. That row starts at 0. If the two
/// sizes are equal, the other rows start near gain times the identity.
class SPIRALTORCH_API LorentzLinear final : public Module {
 public:
  /// Throws `InvalidArgument` if a size or the gain is not positive, and `InvalidArgument`
  /// (`curvature`) if `Lorentz` would reject the curvature.
  LorentzLinear(std::int64_t input_dim, std::int64_t output_dim, double curvature = -1.0,
                std::string name = "lorentz_linear", LorentzLinearOptions options = {});
  /// Creates the layer with the default name.
  template <int = 0>
  LorentzLinear(std::int64_t input_dim, std::int64_t output_dim, double curvature,
                LorentzLinearOptions options)
      : LorentzLinear(input_dim, output_dim, curvature, "lorentz_linear", options) {}
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] double curvature() const noexcept { return hyperboloid_.curvature(); }
  [[nodiscard]] const Parameter& weight() const noexcept SPIRALTORCH_BOUND { return weight_; }
  [[nodiscard]] const std::optional<Parameter>& bias() const noexcept SPIRALTORCH_BOUND {
    return bias_;
  }
  [[nodiscard]] std::string repr() const override;
  [[nodiscard]] LayerSpaces layer_spaces() const override;

 private:
  friend struct detail::BuiltInLayers;
  [[nodiscard]] std::vector<Parameter*> kept_parameters() override;
  Lorentz hyperboloid_;
  std::string name_;
  double gain_;
  Parameter weight_;
  std::optional<Parameter> bias_;
};

/// Settings of `LorentzMLR`.
struct LorentzMLROptions {
  double gain = 1.0;  ///< scales the initial weights
  /// A factor that multiplies the logits and divides the initial weights, so that Adam changes the
  /// logits that many times faster. Stored weights must be used with the value that they were
  /// trained with.
  double logit_scale = 1.0;
};

/// Multinomial logistic regression on the hyperboloid (Bdeir et al. 2024). Column z of the weight
/// is the normal of a hyperplane, and its offset a is the plane's signed distance from the origin.
/// The logit is ‖z‖ times the signed distance of x from that plane,
/// (‖z‖/√κ)·asinh(√κ·(cosh(√κa)·⟨x_s, ẑ⟩ − sinh(√κa)·x₀)), or 0 where z = 0.
///
/// `dim` counts spatial coordinates. Train it with `CrossEntropy`.
class SPIRALTORCH_API LorentzMLR final : public Module {
 public:
  /// Throws `InvalidArgument` if a size or the gain is not positive, and `InvalidArgument`
  /// (`curvature`) if `Lorentz` would reject the curvature.
  LorentzMLR(std::int64_t dim, std::int64_t classes, double curvature = -1.0,
             std::string name = "lorentz_mlr", LorentzMLROptions options = {});
  /// Creates the layer with the default name.
  template <int = 0>
  LorentzMLR(std::int64_t dim, std::int64_t classes, double curvature, LorentzMLROptions options)
      : LorentzMLR(dim, classes, curvature, "lorentz_mlr", options) {}
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] double curvature() const noexcept { return hyperboloid_.curvature(); }
  [[nodiscard]] const Parameter& weight() const noexcept SPIRALTORCH_BOUND { return weight_; }
  [[nodiscard]] const Parameter& offset() const noexcept SPIRALTORCH_BOUND { return offset_; }
  [[nodiscard]] std::string repr() const override;
  [[nodiscard]] LayerSpaces layer_spaces() const override;

 private:
  friend struct detail::BuiltInLayers;
  [[nodiscard]] std::vector<Parameter*> kept_parameters() override { return {&weight_, &offset_}; }
  Lorentz hyperboloid_;
  std::string name_;
  LorentzMLROptions options_;
  Parameter weight_;
  Parameter offset_;
};

}  // namespace spiraltorch::nn
