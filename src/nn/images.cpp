#include "spiraltorch/nn/images.hpp"

#include <cmath>
#include <utility>

#include "nn/coordinates.hpp"
#include "nn/image_shapes.hpp"
#include "nn/init.hpp"
#include "nn/linear_watcher.hpp"
#include "ops/cached_uploads.hpp"
#include "ops/images.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/ops/gather.hpp"

namespace spiraltorch::nn {
namespace {

constexpr std::int64_t kMostPixels = 1 << 15;  // of a setting, so that no position overflows

std::string shown_pixels(Pixels size) {
  return size.height == size.width ? text(size.height)
                                   : text("(", size.height, ", ", size.width, ")");
}

// How a layer's windows slide.
struct Sliding {
  Pixels kernel_size, stride, padding, dilation = 1;
  bool is_same = false, ceil_mode = false;

  void check(std::string_view op) const {
    const auto check_pixels = [op](std::string_view name, Pixels size, std::int64_t least) {
      if (std::min(size.height, size.width) < least ||
          std::max(size.height, size.width) > kMostPixels) {
        fail(Errc::invalid_value, op,
             text(name, ": got ", shown_pixels(size), ", expected from ", least, " to ",
                  kMostPixels, " pixels"));
      }
    };
    check_pixels("kernel_size", kernel_size, 1);
    check_pixels("stride", stride, 1);
    check_pixels("padding", padding, 0);
    check_pixels("dilation", dilation, 1);
    require(!is_same || (stride == 1 && padding == 0), Errc::invalid_value, op,
            "the padding 'same' needs a stride of 1, and no other padding");
  }

  void check_as_pooling(std::string_view op) const {
    check(op);
    if (2 * padding.height > kernel_size.height || 2 * padding.width > kernel_size.width) {
      fail(Errc::invalid_value, op,
           text("padding: got ", shown_pixels(padding),
                ", expected at most half of the kernel_size ", shown_pixels(kernel_size)));
    }
  }

  // An odd padding has its larger part at the end. A window must begin before that end's padding.
  [[nodiscard]] WindowAxis axis(std::int64_t size, std::int64_t Pixels::* side) const {
    const std::int64_t taps = kernel_size.*side, step = stride.*side, before = padding.*side;
    const std::int64_t reach = (taps - 1) * dilation.*side;
    if (is_same) return {size, size, taps, 1, reach / 2, dilation.*side};
    const std::int64_t room = size + 2 * before - reach - 1 + (ceil_mode ? step - 1 : 0);
    std::int64_t windows = room < 0 ? 0 : room / step + 1;
    if (ceil_mode && (windows - 1) * step >= size + before) --windows;
    return {size, windows, taps, step, before, dilation.*side};
  }

  [[nodiscard]] WindowCall over(const ImageShape& image) const {
    const WindowAxis y = axis(image.height, &Pixels::height), x = axis(image.width, &Pixels::width);
    return {y.size, y.windows, y.taps, y.stride, y.padding, y.dilation,  //
            x.size, x.windows, x.taps, x.stride, x.padding, x.dilation, image.channels};
  }

  [[nodiscard]] ImageShape result(std::string_view op, const ImageShape& image,
                                  std::int64_t channels) const {
    const WindowCall call = over(image);
    if (call.out_height < 1 || call.out_width < 1) {
      const Pixels span{(kernel_size.height - 1) * dilation.height + 1,
                        (kernel_size.width - 1) * dilation.width + 1};
      fail(Errc::shape_mismatch, op,
           text("input_shape: got ", shown_shape(image), ", expected at least ", span.height, " × ",
                span.width, " pixels with the padding. The order is (height, width, channels)"));
    }
    return {call.out_height, call.out_width, channels};
  }

  [[nodiscard]] std::string shown(Pixels usual_stride) const {
    return text(
        shown_pixels(kernel_size), stride == usual_stride ? "" : ", stride=" + shown_pixels(stride),
        padding == 0 ? "" : ", padding=" + shown_pixels(padding), is_same ? ", padding='same'" : "",
        dilation == 1 ? "" : ", dilation=" + shown_pixels(dilation),
        ceil_mode ? ", ceil_mode=True" : "");
  }
};

Sliding sliding_of(Pixels size, const Conv2dOptions& o) {
  return {size, o.stride, o.padding, o.dilation, o.same_padding};
}
Sliding sliding_of(Pixels size, const MaxPool2dOptions& o) {
  return {size, o.stride.value_or(size), o.padding, o.dilation, false, o.ceil_mode};
}
Sliding sliding_of(Pixels size, const AvgPool2dOptions& o) {
  return {size, o.stride.value_or(size), o.padding, 1, false, o.ceil_mode};
}

Tensor initial_filters(std::int64_t in, std::int64_t out, Pixels size, const Conv2dOptions& o) {
  sliding_of(size, o).check("Conv2d");
  check_size("Conv2d", "in_channels", in);
  check_size("Conv2d", "out_channels", out);
  check_size("Conv2d", "groups", o.groups);
  if (in % o.groups != 0 || out % o.groups != 0) {
    fail(Errc::invalid_value, "Conv2d",
         text("groups: got ", o.groups, ", expected a divisor of both ", in, " and ", out));
  }
  check_shape("Conv2d", size.height * size.width, in);
  return uniform_weight("Conv2d", size.height * size.width * in / o.groups, out, 1.0);
}

// Returns the weight of one convolution of all channels, with zeros between different groups.
Tensor joined_groups(const Tensor& weight, std::int64_t channels, std::int64_t groups) {
  const std::int64_t inputs = channels / groups, outputs = weight.cols() / groups;
  std::vector<std::int64_t> rows;
  std::vector<double> of_rows, of_cols;
  for (std::int64_t i = 0; i < weight.rows() * groups; ++i) {
    const std::int64_t group = i % channels / inputs;
    rows.push_back(i / channels * inputs + i % inputs);
    of_rows.push_back(static_cast<double>(group));
  }
  for (std::int64_t group = 0; group < groups; ++group) {
    of_cols.insert(of_cols.end(), static_cast<std::size_t>(outputs), static_cast<double>(group));
  }
  const DeviceId device = weight.device();
  const Mask is_own = ops::equal(detail::constant_tensor({std::ssize(of_rows), 1}, of_rows, device),
                                 detail::constant_tensor({1, weight.cols()}, of_cols, device));
  return ops::where(is_own, ops::index_select(weight, detail::constant_indices(rows, device)),
                    Tensor(1, 1, {.device = device}));
}

}  // namespace

Conv2d::Conv2d(std::int64_t in_channels, std::int64_t out_channels, Pixels kernel_size,
               Conv2dOptions options)
    : ImageLayer("Conv2d"),
      in_channels_(in_channels),
      kernel_size_(kernel_size),
      options_(std::move(options)),
      weight_(initial_filters(in_channels, out_channels, kernel_size, options_)) {
  if (options_.input_shape) set_input_shape(*options_.input_shape);
  register_parameter(options_.name + "::weight", weight_);
  mark_as_initial(weight_);
  if (!options_.bias) return;
  bias_.emplace(symmetric(1, out_channels, 1 / std::sqrt(static_cast<double>(weight_.rows()))));
  register_parameter(options_.name + "::bias", *bias_);
}

ImageShape Conv2d::shape_after(const ImageShape& input) const {
  if (input.channels != in_channels_) {
    fail(Errc::shape_mismatch, kind(),
         text("it gets images of the shape ", shown_shape(input), ", which is (height, width, ",
              "channels), so in_channels must be ", input.channels, " and not ", in_channels_));
  }
  return sliding_of(kernel_size_, options_).result(kind(), input, out_channels());
}

Tensor Conv2d::forward(const Tensor& input, bool relu) const {
  checked_shape(input);
  Tensor out = LinearWatcher::watched({weight_, bias_, input, relu, this});
  return out.defined() ? out : convolve(input, weight_, bias_ ? &*bias_ : nullptr, relu);
}

Tensor Conv2d::convolve(const Tensor& input, const Tensor& weight, const Tensor* bias,
                        bool relu) const {
  WindowCall windows = sliding_of(kernel_size_, options_).over(checked_shape(input));
  check_same_shape(kind(), "weight", weight.shape(), weight_.shape());
  if (bias != nullptr) check_same_shape(kind(), "bias", bias->shape(), {1, out_channels()});
  windows.relu = relu;
  const std::int64_t groups = options_.groups;
  windows.is_depthwise = groups > 1 && groups == in_channels_ && groups == out_channels() &&
                         input.device().is_cpu() && weight.device().is_cpu();
  const bool is_joined = groups > 1 && !windows.is_depthwise;
  return ops::conv2d(input, is_joined ? joined_groups(weight, in_channels_, groups) : weight, bias,
                     windows);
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
    : ImageLayer("MaxPool2d"), kernel_size_(kernel_size), options_(options) {
  sliding_of(kernel_size, options).check_as_pooling(kind());
  if (options.input_shape) set_input_shape(*options.input_shape);
}

ImageShape MaxPool2d::shape_after(const ImageShape& input) const {
  return sliding_of(kernel_size_, options_).result(kind(), input, input.channels);
}

Tensor MaxPool2d::forward(const Tensor& input) {
  return ops::max_pool2d(input, sliding_of(kernel_size_, options_).over(checked_shape(input)));
}

std::string MaxPool2d::repr() const {
  return shown(sliding_of(kernel_size_, options_).shown(kernel_size_));
}

AvgPool2d::AvgPool2d(Pixels kernel_size, AvgPool2dOptions options)
    : ImageLayer("AvgPool2d"), kernel_size_(kernel_size), options_(options) {
  sliding_of(kernel_size, options).check_as_pooling(kind());
  if (options.input_shape) set_input_shape(*options.input_shape);
}

ImageShape AvgPool2d::shape_after(const ImageShape& input) const {
  return sliding_of(kernel_size_, options_).result(kind(), input, input.channels);
}

Tensor AvgPool2d::forward(const Tensor& input) {
  WindowCall windows = sliding_of(kernel_size_, options_).over(checked_shape(input));
  windows.counts_padding = options_.count_include_pad;
  return ops::avg_pool2d(input, windows);
}

std::string AvgPool2d::repr() const {
  return shown(sliding_of(kernel_size_, options_).shown(kernel_size_) +
               (options_.count_include_pad ? "" : ", count_include_pad=False"));
}

GlobalAvgPool2d::GlobalAvgPool2d(std::optional<ImageShape> input_shape)
    : ImageLayer("GlobalAvgPool2d") {
  if (input_shape) set_input_shape(*input_shape);
}

ImageShape GlobalAvgPool2d::shape_after(const ImageShape& input) const {
  return {1, 1, input.channels};
}

Tensor GlobalAvgPool2d::forward(const Tensor& input) {
  const ImageShape image = checked_shape(input);
  return ops::avg_pool2d(input, Sliding{{image.height, image.width}, 1, 0}.over(image));
}

Flatten::Flatten(std::optional<ImageShape> input_shape) : ImageLayer("Flatten") {
  if (input_shape) set_input_shape(*input_shape);
}

ImageShape Flatten::shape_after(const ImageShape& input) const { return {1, 1, input.size()}; }

Tensor Flatten::forward(const Tensor& input) {
  const ImageShape image = checked_shape(input);
  const std::int64_t pixels = image.height * image.width;
  if (pixels == 1 || image.channels == 1) return input;
  std::vector<std::int64_t> columns;
  columns.reserve(static_cast<std::size_t>(image.size()));
  for (std::int64_t i = 0; i < image.size(); ++i) {
    columns.push_back(i % pixels * image.channels + i / pixels);
  }
  return ops::index_select(input.transpose(), detail::constant_indices(columns, input.device()))
      .transpose();
}

}  // namespace spiraltorch::nn
