#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// Drops elements at random in training (Srivastava et al. 2014): one request of N words to the
/// process-wide generator, an element is kept where (word >> 8) ≥ ⌈p·2²⁴⌉ and scaled by
/// fl32(1/(1-p)). With p = 0 or in evaluation the identity, without a request.
class SPIRALTORCH_API Dropout final : public Module {
 public:
  /// 0 ≤ p < 1, else `invalid_value`.
  explicit Dropout(double p = 0.5);
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] double p() const noexcept { return p_; }
  [[nodiscard]] std::string repr() const override;

 private:
  double p_;
};

/// Settings of `LayerNorm`.
struct LayerNormOptions {
  bool affine = true;  ///< whether there are a weight and a bias
  bool bias = true;    ///< whether there is a bias beside the weight
};

/// Rows to mean 0 and variance 1, then ⊙ weight + bias (Ba et al. 2016): x̂ = (x-μ)/√(σ²+ε).
class SPIRALTORCH_API LayerNorm final : public Module {
 public:
  /// dim ≥ 1, eps finite and > 0.
  explicit LayerNorm(std::int64_t dim, double eps = 1e-5, std::string name = "layer_norm",
                     LayerNormOptions options = {});
  /// The same with the default name.
  template <int = 0>
  LayerNorm(std::int64_t dim, double eps, LayerNormOptions options)
      : LayerNorm(dim, eps, "layer_norm", options) {}
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] const std::optional<Parameter>& weight() const noexcept SPIRALTORCH_BOUND {
    return weight_;
  }
  [[nodiscard]] const std::optional<Parameter>& bias() const noexcept SPIRALTORCH_BOUND {
    return bias_;
  }
  [[nodiscard]] std::string repr() const override;

 private:
  friend struct detail::BuiltInLayers;
  [[nodiscard]] std::vector<Parameter*> kept_parameters() override;
  std::int64_t dim_;
  double eps_;
  std::string name_;
  std::optional<Parameter> weight_;
  std::optional<Parameter> bias_;
};

/// Settings of `RMSNorm`.
struct RMSNormOptions {
  bool affine = true;  ///< whether there is a weight
};

/// Divides each row by its root mean square, x/√(mean(x²) + ε), and multiplies it by a trained
/// weight (Zhang & Sennrich 2019).
class SPIRALTORCH_API RMSNorm final : public Module {
 public:
  /// `eps` is by default the machine epsilon of float32, as in PyTorch. Throws `InvalidArgument` if
  /// it or `dim` is not positive.
  explicit RMSNorm(std::int64_t dim, std::optional<double> eps = {}, std::string name = "rms_norm",
                   RMSNormOptions options = {});
  /// The same with the default name.
  template <int = 0>
  RMSNorm(std::int64_t dim, std::optional<double> eps, RMSNormOptions options)
      : RMSNorm(dim, eps, "rms_norm", options) {}
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] const std::optional<Parameter>& weight() const noexcept SPIRALTORCH_BOUND {
    return weight_;
  }
  [[nodiscard]] std::string repr() const override;

 private:
  friend struct detail::BuiltInLayers;
  [[nodiscard]] std::vector<Parameter*> kept_parameters() override;
  std::int64_t dim_;
  std::optional<double> eps_;
  std::string name_;
  std::optional<Parameter> weight_;
};

}  // namespace spiraltorch::nn
