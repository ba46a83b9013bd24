// Layers that make images larger. As all images, these have their channels last.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/nn/images.hpp"

namespace spiraltorch::nn {

/// Settings of `Upsample`, named as in PyTorch. Exactly one of `size` and `scale_factor` is given,
/// with one number for all resized axes, or one for each.
struct UpsampleOptions {
  std::vector<std::int64_t> size{};
  std::vector<double> scale_factor{};
  /// "nearest", "nearest-exact", "linear" for sequences, or "bilinear" for images.
  std::string mode = "nearest";
  /// Whether the linear modes put the centres of the corner pixels onto each other.
  bool align_corners = false;
};

/// Resizes images (N, H, W, C) or sequences (B, T, C), with the results of PyTorch's layer.
///
/// @code
///   Upsample twice({.scale_factor = {2}, .mode = "bilinear"});
///   Tensor larger = twice(Tensor::randn(8, 48).reshape({8, 4, 4, 3}));
/// @endcode
class SPIRALTORCH_API Upsample final : public Module {
 public:
  explicit Upsample(UpsampleOptions options);
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] const UpsampleOptions& options() const noexcept SPIRALTORCH_BOUND {
    return options_;
  }
  [[nodiscard]] std::string repr() const override;

 private:
  UpsampleOptions options_;
};

/// Settings of `ConvTranspose2d`, named as in PyTorch.
struct ConvTranspose2dOptions {
  Pixels stride = 1;
  Pixels padding = 0;         ///< the pixels that are cut from each side of the result
  Pixels output_padding = 0;  ///< those added at the end, fewer than the stride or the dilation
  std::int64_t groups = 1;
  bool bias = true;
  Pixels dilation = 1;
  std::optional<ImageShape> input_shape{};
  std::string name = "conv";
};

/// The transpose of a convolution, with the results and the initial values of PyTorch's. Its weight
/// is that of the `Conv2d` from `out_channels` to `in_channels`.
class SPIRALTORCH_API ConvTranspose2d final : public ImageLayer {
 public:
  ConvTranspose2d(std::int64_t in_channels, std::int64_t out_channels, Pixels kernel_size,
                  ConvTranspose2dOptions options = {});
  Tensor forward(const Tensor& input) override;

  [[nodiscard]] const Parameter& weight() const noexcept SPIRALTORCH_BOUND { return weight_; }
  [[nodiscard]] const std::optional<Parameter>& bias() const noexcept SPIRALTORCH_BOUND {
    return bias_;
  }
  [[nodiscard]] std::int64_t in_channels() const noexcept { return weight_.cols(); }
  [[nodiscard]] std::int64_t out_channels() const noexcept { return out_channels_; }
  [[nodiscard]] Pixels kernel_size() const noexcept { return kernel_size_; }
  [[nodiscard]] const ConvTranspose2dOptions& options() const noexcept SPIRALTORCH_BOUND {
    return options_;
  }
  [[nodiscard]] std::string repr() const override;
  [[nodiscard]] ImageShape shape_after(const ImageShape& input) const override;

 private:
  [[nodiscard]] std::vector<Parameter*> kept_parameters() override;
  std::int64_t out_channels_;
  Pixels kernel_size_;
  ConvTranspose2dOptions options_;
  Parameter weight_;
  std::optional<Parameter> bias_;
};

}  // namespace spiraltorch::nn
