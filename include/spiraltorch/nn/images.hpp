// Layers for images, which have their channels last: a batch has the shape (N, H, W, C).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// The sizes of an image, in the order of its memory.
struct ImageShape {
  std::int64_t height = 1;
  std::int64_t width = 1;
  std::int64_t channels = 1;

  /// Returns the number of the image's elements.
  [[nodiscard]] std::int64_t size() const noexcept { return height * width * channels; }
  bool operator==(const ImageShape&) const = default;
};

/// A number of pixels for each axis of an image. One number serves both.
struct Pixels {
  Pixels(std::int64_t both) : height(both), width(both) {}  // NOLINT(google-explicit-constructor)
  Pixels(std::int64_t down, std::int64_t across) : height(down), width(across) {}
  bool operator==(const Pixels&) const = default;

  std::int64_t height, width;
};

/// A layer of images, which reads their sizes in each call. With an `input_shape`, it also takes
/// each image as a row, or as a matrix if it has one channel, and refuses other sizes. `forward`
/// throws `InvalidArgument` (`shape_mismatch`) for images that do not fit.
class SPIRALTORCH_API ImageLayer : public Module, public detail::FlatSetting {
 public:
  [[nodiscard]] std::optional<ImageShape> input_shape() const noexcept { return input_shape_; }
  /// Returns the shape of the result, if the layer has an `input_shape`.
  [[nodiscard]] std::optional<ImageShape> output_shape() const;
  /// Returns the shape of the result, or throws if the layer cannot take such images.
  [[nodiscard]] virtual ImageShape shape_after(const ImageShape& input) const = 0;

 protected:
  /// `kind` is a string literal that names the class in errors.
  ImageLayer(std::string_view kind, std::optional<ImageShape> input_shape)
      : kind_(kind), input_shape_(input_shape) {}
  [[nodiscard]] std::string_view kind() const noexcept { return kind_; }
  /// Throws unless the layer can take its own `input_shape`. Constructors call it.
  void check_input_shape() const;
  /// Returns the shape of the input's images, or throws if the layer cannot take them.
  [[nodiscard]] ImageShape checked_shape(const Tensor& input) const;
  /// Returns a row for each of these images.
  [[nodiscard]] static Tensor image_rows(const Tensor& input, const ImageShape& image);
  /// Gives such rows of results their axes.
  [[nodiscard]] Tensor as_images(Tensor rows, const ImageShape& result, const Tensor& input) const;
  /// Returns the constructor's form, from the arguments before `input_shape`.
  [[nodiscard]] std::string shown(const std::string& arguments) const;

 private:
  std::string_view kind_;
  std::optional<ImageShape> input_shape_;
};

/// Returns the shape of the images that a layer, or a container of layers, gives. It follows from
/// an `input_shape`, and is unknown after a layer that may change it, such as a `Linear` or a
/// module of your own.
[[nodiscard]] SPIRALTORCH_API std::optional<ImageShape> output_shape(const Module& module);
/// Returns the elements of such an image, which a following head takes. Throws `InvalidArgument` if
/// they are unknown.
[[nodiscard]] SPIRALTORCH_API std::int64_t output_dim(const Module& module);

/// Settings of `Conv2d`, named as in PyTorch.
struct Conv2dOptions {
  Pixels stride = 1;
  Pixels padding = 0;  ///< the zeros on each side
  /// Whether to pad so that the result has the input's height and width, as with "same" in PyTorch.
  bool same_padding = false;
  Pixels dilation = 1;
  std::int64_t groups = 1;  ///< the number of groups of channels that are convolved apart
  bool bias = true;
  std::optional<ImageShape> input_shape{};
  std::string name = "conv";
};

/// A two-dimensional convolution, with the results and the initial values of PyTorch's. The weight
/// has a column for each output channel, and the rows (y·kernel width + x)·in_channels/groups + c.
///
/// @code
///   auto model = sequential({Conv2d(1, 16, 3), Relu(), GlobalAvgPool2d(), Linear(16, 10)});
///   Tensor logits = (*model)(Tensor::randn(8, 28 * 28).reshape({8, 28, 28, 1}));
/// @endcode
class SPIRALTORCH_API Conv2d final : public ImageLayer {
 public:
  Conv2d(std::int64_t in_channels, std::int64_t out_channels, Pixels kernel_size,
         Conv2dOptions options = {});
  Tensor forward(const Tensor& input) override { return forward(input, false); }
  /// Followed by Relu in the same operation.
  [[nodiscard]] Tensor forward(const Tensor& input, bool relu) const;
  /// Convolves images of one row each with other values of the parameters' shapes, and returns such
  /// rows. `bias` may be null.
  [[nodiscard]] Tensor convolve(const Tensor& rows, const ImageShape& image, const Tensor& weight,
                                const Tensor* bias, bool relu) const;

  [[nodiscard]] const Parameter& weight() const noexcept SPIRALTORCH_BOUND { return weight_; }
  [[nodiscard]] const std::optional<Parameter>& bias() const noexcept SPIRALTORCH_BOUND {
    return bias_;
  }
  [[nodiscard]] std::int64_t in_channels() const noexcept { return in_channels_; }
  [[nodiscard]] std::int64_t out_channels() const noexcept { return weight_.cols(); }
  [[nodiscard]] Pixels kernel_size() const noexcept { return kernel_size_; }
  [[nodiscard]] const Conv2dOptions& options() const noexcept SPIRALTORCH_BOUND { return options_; }
  [[nodiscard]] std::string repr() const override;
  [[nodiscard]] ImageShape shape_after(const ImageShape& input) const override;

 private:
  [[nodiscard]] std::vector<Parameter*> kept_parameters() override;
  std::int64_t in_channels_;
  Pixels kernel_size_;
  Conv2dOptions options_;
  Parameter weight_;
  std::optional<Parameter> bias_;
};

/// Settings of `MaxPool2d`, named as in PyTorch.
struct MaxPool2dOptions {
  std::optional<Pixels> stride{};  ///< the kernel's size by default
  Pixels padding = 0;              ///< at most half the kernel's size
  Pixels dilation = 1;
  bool ceil_mode = false;  ///< whether a last window may reach beyond the padding
  std::optional<ImageShape> input_shape{};
};

/// Returns each channel's maximum in each window. Its gradient goes to the first pixel that has it.
class SPIRALTORCH_API MaxPool2d final : public ImageLayer {
 public:
  explicit MaxPool2d(Pixels kernel_size, MaxPool2dOptions options = {});
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] Pixels kernel_size() const noexcept { return kernel_size_; }
  [[nodiscard]] const MaxPool2dOptions& options() const noexcept SPIRALTORCH_BOUND {
    return options_;
  }
  [[nodiscard]] std::string repr() const override;
  [[nodiscard]] ImageShape shape_after(const ImageShape& input) const override;

 private:
  Pixels kernel_size_;
  MaxPool2dOptions options_;
};

/// Settings of `AvgPool2d`, named as in PyTorch.
struct AvgPool2dOptions {
  std::optional<Pixels> stride{};  ///< the kernel's size by default
  Pixels padding = 0;              ///< at most half the kernel's size
  bool ceil_mode = false;          ///< whether a last window may reach beyond the padding
  bool count_include_pad = true;   ///< whether the zeros of the padding count in the mean
  std::optional<ImageShape> input_shape{};
};

/// Returns each channel's mean in each window.
class SPIRALTORCH_API AvgPool2d final : public ImageLayer {
 public:
  explicit AvgPool2d(Pixels kernel_size, AvgPool2dOptions options = {});
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] Pixels kernel_size() const noexcept { return kernel_size_; }
  [[nodiscard]] const AvgPool2dOptions& options() const noexcept SPIRALTORCH_BOUND {
    return options_;
  }
  [[nodiscard]] std::string repr() const override;
  [[nodiscard]] ImageShape shape_after(const ImageShape& input) const override;

 private:
  Pixels kernel_size_;
  AvgPool2dOptions options_;
};

/// Returns each channel's mean over the whole image, so the result has the shape (N, C).
class SPIRALTORCH_API GlobalAvgPool2d final : public ImageLayer {
 public:
  explicit GlobalAvgPool2d(std::optional<ImageShape> input_shape = {});
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] std::string repr() const override { return shown(""); }
  [[nodiscard]] ImageShape shape_after(const ImageShape& input) const override;
};

/// Returns each sample as one row. It orders an image's features by channel, as PyTorch's `Flatten`
/// does, whereas `ops::flatten(x, 1)` keeps the order of the memory. Without an `input_shape`, an
/// input of fewer than four axes has no channels.
class SPIRALTORCH_API Flatten final : public ImageLayer {
 public:
  explicit Flatten(std::optional<ImageShape> input_shape = {});
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] std::string repr() const override { return shown(""); }
  [[nodiscard]] ImageShape shape_after(const ImageShape& input) const override;
};

}  // namespace spiraltorch::nn
