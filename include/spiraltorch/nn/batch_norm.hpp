// Batch normalisation of plain rows and of images.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/nn/images.hpp"

namespace spiraltorch::nn {

/// Settings of `BatchNorm`, named as in PyTorch.
struct BatchNormOptions {
  double eps = 1e-5;                        ///< added to the variance
  double momentum = 0.1;                    ///< the share of a batch in the running statistics
  bool affine = true;                       ///< whether there are a weight and a bias
  std::optional<ImageShape> input_shape{};  ///< see `ImageLayer`
  std::string name = "batch_norm";
};

/// Standardises each position of the last axis over all other axes, and then applies a weight and a
/// bias (Ioffe and Szegedy 2015). In training it uses the statistics of the batch, which a trainer
/// pools over its ranks. It uses the buffers "running_mean" and "running_var" in evaluation mode,
/// in a trace, while its weight and bias are both frozen, and for a batch with one value for each
/// channel. The t-th batch has the share max(momentum, 1/t) in them, unless its moments are not
/// finite. The buffer "num_batches_tracked" counts these batches.
class SPIRALTORCH_API BatchNorm final : public ImageLayer {
 public:
  explicit BatchNorm(std::int64_t num_features, BatchNormOptions options = {});
  Tensor forward(const Tensor& input) override { return forward(input, false); }
  /// Followed by Relu in the same operation.
  [[nodiscard]] Tensor forward(const Tensor& input, bool relu) const;

  [[nodiscard]] const std::optional<Parameter>& weight() const noexcept SPIRALTORCH_BOUND {
    return weight_;
  }
  [[nodiscard]] const std::optional<Parameter>& bias() const noexcept SPIRALTORCH_BOUND {
    return bias_;
  }
  [[nodiscard]] Tensor running_mean() const { return statistic("running_mean"); }
  [[nodiscard]] Tensor running_var() const { return statistic("running_var"); }
  [[nodiscard]] std::int64_t num_features() const noexcept { return features_; }
  [[nodiscard]] const BatchNormOptions& options() const noexcept SPIRALTORCH_BOUND {
    return options_;
  }
  [[nodiscard]] std::string repr() const override;
  [[nodiscard]] ImageShape shape_after(const ImageShape& input) const override;

 private:
  [[nodiscard]] std::vector<Parameter*> kept_parameters() override;
  [[nodiscard]] Tensor statistic(std::string_view name) const;
  [[nodiscard]] Tensor normalised(const Tensor& input, bool relu) const;
  std::int64_t features_;
  BatchNormOptions options_;
  std::optional<Parameter> weight_, bias_;
};

}  // namespace spiraltorch::nn
