#include <algorithm>
#include <cmath>
#include <utility>

#include "nn/coordinates.hpp"
#include "nn/image_shapes.hpp"
#include "nn/init.hpp"
#include "nn/sliding.hpp"
#include "ops/images.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/upsampling.hpp"

namespace spiraltorch::nn {
namespace {

// The windows of the convolution that is transposed.
Sliding sliding_of(Pixels size, const ConvTranspose2dOptions& o) {
  return {size, o.stride, o.padding, o.dilation};
}

}  // namespace

ConvTranspose2d::ConvTranspose2d(std::int64_t in_channels, std::int64_t out_channels,
                                 Pixels kernel_size, ConvTranspose2dOptions options)
    : ImageLayer("ConvTranspose2d", options.input_shape),
      out_channels_(out_channels),
      kernel_size_(kernel_size),
      options_(std::move(options)),
      weight_(sliding_of(kernel_size, options_)
                  .initial_filters(kind(), out_channels, in_channels, options_.groups)) {
  for (const auto side : {&Pixels::height, &Pixels::width}) {
    const std::int64_t added = options_.output_padding.*side;
    require(added >= 0 && added < std::max(options_.stride.*side, options_.dilation.*side),
            Errc::invalid_value, kind(),
            "output_padding must be at least 0, and less than the stride or the dilation");
  }
  check_input_shape();

  register_parameter(options_.name + "::weight", weight_);
  set_filter_taps(weight_, kernel_size.height * kernel_size.width);
  if (!options_.bias) return;
  bias_.emplace(symmetric(1, out_channels, 1 / std::sqrt(static_cast<double>(weight_.rows()))));
  register_parameter(options_.name + "::bias", *bias_);
}

ImageShape ConvTranspose2d::shape_after(const ImageShape& input) const {
  check_channels(kind(), input, in_channels());
  const ConvTranspose2dOptions& o = options_;
  const auto length = [&](std::int64_t size, std::int64_t Pixels::* side) {
    return (size - 1) * o.stride.*side - 2 * o.padding.*side +
           (kernel_size_.*side - 1) * o.dilation.*side + o.output_padding.*side + 1;
  };
  const ImageShape out{length(input.height, &Pixels::height), length(input.width, &Pixels::width),
                       out_channels_};
  if (out.height < 1 || out.width < 1) {
    fail(Errc::shape_mismatch, kind(),
         text("images: got the shape ", shown_shape(input),
              ", of which the padding leaves nothing"));
  }
  check_image_sizes(kind(), out);
  return out;
}

Tensor ConvTranspose2d::forward(const Tensor& input) {
  const ImageShape image = checked_shape(input), result = shape_after(image);
  WindowCall windows = sliding_of(kernel_size_, options_).over(result);
  windows.out_height = image.height;
  windows.out_width = image.width;
  return as_images(ops::conv_transpose2d(image_rows(input, image), weight_,
                                         bias_ ? &*bias_ : nullptr, windows, options_.groups),
                   result, input);
}

std::vector<Parameter*> ConvTranspose2d::kept_parameters() {
  if (!bias_) return {&weight_};
  return {&weight_, &*bias_};
}

std::string ConvTranspose2d::repr() const {
  const ConvTranspose2dOptions& o = options_;
  return shown(
      text(in_channels(), ", ", out_channels_, ", ", sliding_of(kernel_size_, o).shown(1),
           o.output_padding == 0 ? "" : ", output_padding=" + shown_pixels(o.output_padding),
           o.groups == 1 ? "" : text(", groups=", o.groups), o.bias ? "" : ", bias=False",
           ", name='", o.name, "'"));
}

}  // namespace spiraltorch::nn
