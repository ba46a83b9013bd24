// Batch normalisation in the Poincaré ball.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/kept.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// Settings of `PoincareBatchNorm`.
struct PoincareBatchNormOptions {
  double eps = 1e-5;      ///< added to the variance
  double momentum = 0.1;  ///< the weight of a new batch in the running statistics
  double rim = kBallMax;  ///< the clipping radius, as in `PoincareBall`
};

/// Batch normalisation in the ball (Lou et al. 2020). With the batch's Fréchet mean μ and variance
/// v = mean d(μ, x)², it returns y = exp_b(w/√(v + ε) · P_μ→b log_μ(x)), where P is parallel
/// transport. The weight w is a number, initially 1, and the bias b is a point, initially 0.
///
/// Training updates the buffers `running_mean` (along the geodesic) and `running_variance`, which
/// replace μ and v in evaluation. If both parameters are frozen, the layer uses these statistics in
/// training mode too, and does not update them. But a layer that is frozen before it has statistics
/// keeps using and following its batches, until other statistics are loaded. Batches are weighted
/// and counted as in `BatchNorm`, and a batch of one row uses the running statistics.
class SPIRALTORCH_API PoincareBatchNorm final : public Module {
 public:
  explicit PoincareBatchNorm(std::int64_t dim, double curvature = -1.0,
                             std::string name = "poincare_batch_norm",
                             PoincareBatchNormOptions options = {});
  /// Creates the layer with the default name.
  template <int = 0>
  PoincareBatchNorm(std::int64_t dim, double curvature, PoincareBatchNormOptions options)
      : PoincareBatchNorm(dim, curvature, "poincare_batch_norm", options) {}
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] double curvature() const noexcept { return ball_.curvature(); }
  [[nodiscard]] const Parameter& weight() const noexcept SPIRALTORCH_BOUND { return weight_; }
  [[nodiscard]] const Parameter& bias() const noexcept SPIRALTORCH_BOUND { return bias_; }
  [[nodiscard]] Tensor running_mean() const { return buffer("running_mean"); }
  [[nodiscard]] Tensor running_variance() const { return buffer("running_variance"); }
  [[nodiscard]] std::string repr() const override;
  [[nodiscard]] LayerSpaces layer_spaces() const override;

 private:
  friend struct detail::BuiltInLayers;
  [[nodiscard]] std::vector<Parameter*> kept_parameters() override { return {&weight_, &bias_}; }
  [[nodiscard]] Tensor buffer(std::string_view name) const;
  void follow(const Tensor& mean, const Tensor& variance) const;
  [[nodiscard]] bool has_fixed_statistics() const;
  PoincareBall ball_;
  std::string name_;
  PoincareBatchNormOptions options_;
  Parameter weight_;
  Parameter bias_;
  // It is cached, because reading the statistics makes a GPU wait.
  detail::Kept<std::atomic<bool>> is_fixed_{std::make_shared<std::atomic<bool>>(false)};
};

}  // namespace spiraltorch::nn
