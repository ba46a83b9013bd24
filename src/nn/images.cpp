#include "spiraltorch/nn/images.hpp"

#include <cmath>
#include <utility>

#include "nn/coordinates.hpp"
#include "nn/image_shapes.hpp"
#include "nn/init.hpp"
#include "nn/linear_watcher.hpp"
#include "nn/sliding.hpp"
#include "ops/images.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/axes.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/tensor/samples.hpp"

namespace spiraltorch::nn {
namespace {

Sliding sliding_of(Pixels size, const Conv2dOptions& o) {
  return {size, o.stride, o.padding, o.dilation, o.same_padding};
}
Sliding sliding_of(Pixels size, const MaxPool2dOptions& o) {
  return {size, o.stride.value_or(size), o.padding, o.dilation, false, o.ceil_mode};
}
Sliding sliding_of(Pixels size, const AvgPool2dOptions& o) {
  return {size, o.stride.value_or(size), o.padding, 1, false, o.ceil_mode};
}

// Views images as (N, pixels, channels).
Tensor by_pixels(const Tensor& input, const ImageShape& image) {
  return detail::viewed(
      input, Sizes{input.size() / image.size(), image.height * image.width, image.channels});
}

}  // namespace

Conv2d::Conv2d(std::int64_t in_channels, std::int64_t out_channels, Pixels kernel_size,
               Conv2dOptions options)
    : ImageLayer("Conv2d", options.input_shape),
      in_channels_(in_channels),
      kernel_size_(kernel_size),
      options_(std::move(options)),
      weight_(sliding_of(kernel_size, options_)
                  .initial_filters(kind(), in_channels, out_channels, options_.groups)) {
  check_input_shape();
  register_parameter(options_.name + "::weight", weight_);
  set_filter_taps(weight_, kernel_size.height * kernel_size.width);
  mark_as_initial(weight_);
  if (!options_.bias) return;
  bias_.emplace(symmetric(1, out_channels, 1 / std::sqrt(static_cast<double>(weight_.rows()))));
  register_parameter(options_.name + "::bias", *bias_);
}

ImageShape Conv2d::shape_after(const ImageShape& input) const {
  check_channels(kind(), input, in_channels_);
  return sliding_of(kernel_size_, options_).result(kind(), input, out_channels());
}

Tensor Conv2d::forward(const Tensor& input, bool relu) const {
  const ImageShape image = checked_shape(input), result = shape_after(image);
  const Tensor rows = image_rows(input, image);
  Tensor out = LinearWatcher::watched({weight_, bias_, rows, relu, this, image});
  if (!out.defined()) out = convolve(rows, image, weight_, bias_ ? &*bias_ : nullptr, relu);
  return as_images(std::move(out), result, input);
}

Tensor Conv2d::convolve(const Tensor& rows, const ImageShape& image, const Tensor& weight,
                        const Tensor* bias, bool relu) const {
  check_image_sizes(kind(), image);
  check_columns(kind(), rows, image.size());
  (void)shape_after(image);
  WindowCall windows = sliding_of(kernel_size_, options_).over(image);
  check_same_shape(kind(), "weight", weight.shape(), weight_.shape());
  if (bias != nullptr) check_same_shape(kind(), "bias", bias->shape(), {1, out_channels()});
  windows.relu = relu;
  return ops::conv2d(rows, weight, bias, windows, options_.groups);
}

std::vector<Parameter*> Conv2d::kept_parameters() {
  if (!bias_) return {&weight_};
  return {&weight_, &*bias_};
}

std::string Conv2d::repr() const {
  const Conv2dOptions& o = options_;
  return shown(text(in_channels_, ", ", out_channels(), ", ", sliding_of(kernel_size_, o).shown(1),
                    o.groups == 1 ? "" : text(", groups=", o.groups), o.bias ? "" : ", bias=False",
                    ", name='", o.name, "'"));
}

MaxPool2d::MaxPool2d(Pixels kernel_size, MaxPool2dOptions options)
    : ImageLayer("MaxPool2d", options.input_shape), kernel_size_(kernel_size), options_(options) {
  sliding_of(kernel_size, options).check_as_pooling(kind());
  check_input_shape();
}

ImageShape MaxPool2d::shape_after(const ImageShape& input) const {
  return sliding_of(kernel_size_, options_).result(kind(), input, input.channels);
}

Tensor MaxPool2d::forward(const Tensor& input) {
  const ImageShape image = checked_shape(input), result = shape_after(image);
  const WindowCall windows = sliding_of(kernel_size_, options_).over(image);
  return as_images(ops::max_pool2d(image_rows(input, image), windows), result, input);
}

std::string MaxPool2d::repr() const {
  return shown(sliding_of(kernel_size_, options_).shown(kernel_size_));
}

AvgPool2d::AvgPool2d(Pixels kernel_size, AvgPool2dOptions options)
    : ImageLayer("AvgPool2d", options.input_shape), kernel_size_(kernel_size), options_(options) {
  sliding_of(kernel_size, options).check_as_pooling(kind());
  check_input_shape();
}

ImageShape AvgPool2d::shape_after(const ImageShape& input) const {
  return sliding_of(kernel_size_, options_).result(kind(), input, input.channels);
}

Tensor AvgPool2d::forward(const Tensor& input) {
  const ImageShape image = checked_shape(input), result = shape_after(image);
  WindowCall windows = sliding_of(kernel_size_, options_).over(image);
  windows.counts_padding = options_.count_include_pad;
  return as_images(ops::avg_pool2d(image_rows(input, image), windows), result, input);
}

std::string AvgPool2d::repr() const {
  return shown(sliding_of(kernel_size_, options_).shown(kernel_size_) +
               (options_.count_include_pad ? "" : ", count_include_pad=False"));
}

GlobalAvgPool2d::GlobalAvgPool2d(std::optional<ImageShape> input_shape)
    : ImageLayer("GlobalAvgPool2d", input_shape) {
  check_input_shape();
}

ImageShape GlobalAvgPool2d::shape_after(const ImageShape& input) const {
  return {1, 1, input.channels};
}

Tensor GlobalAvgPool2d::forward(const Tensor& input) {
  const ImageShape image = checked_shape(input);
  Tensor means = ops::mean(by_pixels(input, image), 1);
  return detail::with_ndim(std::move(means), input.ndim() == 1 ? 1 : 2);
}

Flatten::Flatten(std::optional<ImageShape> input_shape) : ImageLayer("Flatten", input_shape) {
  check_input_shape();
}

ImageShape Flatten::shape_after(const ImageShape& input) const { return {1, 1, input.size()}; }

Tensor Flatten::forward(const Tensor& input) {
  const bool has_channels = input_shape() || input.ndim() > 3;
  const ImageShape image = has_channels ? checked_shape(input) : ImageShape{};
  const Sizes sizes = detail::sample_rows(input).sizes();
  if (image.channels == 1 || image.channels == image.size()) {
    return input.ndim() <= 2 ? input : ops::reshape(input, sizes);
  }
  return detail::relabelled(ops::transpose(by_pixels(input, image), 1, 2), sizes);
}

}  // namespace spiraltorch::nn
