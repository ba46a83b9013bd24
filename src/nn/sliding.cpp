#include "nn/sliding.hpp"

#include <algorithm>

#include "nn/image_shapes.hpp"
#include "nn/init.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::nn {
namespace {

constexpr std::int64_t kMostPixels = 1 << 15;  // of a setting, so that no position overflows

}  // namespace

std::string shown_pixels(Pixels size) {
  return size.height == size.width ? text(size.height)
                                   : text("(", size.height, ", ", size.width, ")");
}

void Sliding::check(std::string_view op) const {
  const auto check_pixels = [op](std::string_view name, Pixels size, std::int64_t least) {
    if (std::min(size.height, size.width) < least ||
        std::max(size.height, size.width) > kMostPixels) {
      fail(Errc::invalid_value, op,
           text(name, ": got ", shown_pixels(size), ", expected from ", least, " to ", kMostPixels,
                " pixels"));
    }
  };
  check_pixels("kernel_size", kernel_size, 1);
  check_pixels("stride", stride, 1);
  check_pixels("padding", padding, 0);
  check_pixels("dilation", dilation, 1);
  require(!is_same || (stride == 1 && padding == 0), Errc::invalid_value, op,
          "the padding 'same' needs a stride of 1, and no other padding");
}

void Sliding::check_as_pooling(std::string_view op) const {
  check(op);
  if (2 * padding.height > kernel_size.height || 2 * padding.width > kernel_size.width) {
    fail(Errc::invalid_value, op,
         text("padding: got ", shown_pixels(padding), ", expected at most half of the kernel_size ",
              shown_pixels(kernel_size)));
  }
}

// An odd padding has its larger part at the end. A window must begin before that end's padding.
WindowAxis Sliding::axis(std::int64_t size, std::int64_t Pixels::* side) const {
  const std::int64_t taps = kernel_size.*side, step = stride.*side, before = padding.*side;
  const std::int64_t reach = (taps - 1) * dilation.*side;
  if (is_same) return {size, size, taps, 1, reach / 2, dilation.*side};
  const std::int64_t room = size + 2 * before - reach - 1 + (ceil_mode ? step - 1 : 0);
  std::int64_t windows = room < 0 ? 0 : room / step + 1;
  if (ceil_mode && (windows - 1) * step >= size + before) --windows;
  return {size, windows, taps, step, before, dilation.*side};
}

WindowCall Sliding::over(const ImageShape& image) const {
  const WindowAxis y = axis(image.height, &Pixels::height), x = axis(image.width, &Pixels::width);
  return {y.size, y.windows, y.taps, y.stride, y.padding, y.dilation,  //
          x.size, x.windows, x.taps, x.stride, x.padding, x.dilation, image.channels};
}

ImageShape Sliding::result(std::string_view op, const ImageShape& image,
                           std::int64_t channels) const {
  const WindowCall call = over(image);
  if (call.out_height < 1 || call.out_width < 1) {
    const Pixels span{(kernel_size.height - 1) * dilation.height + 1,
                      (kernel_size.width - 1) * dilation.width + 1};
    fail(Errc::shape_mismatch, op,
         text("images: got the shape ", shown_shape(image), ", expected at least ", span.height,
              " × ", span.width,
              " pixels with the padding. The order is (height, width, channels)"));
  }
  return {call.out_height, call.out_width, channels};
}

std::string Sliding::shown(Pixels usual_stride) const {
  return text(
      shown_pixels(kernel_size), stride == usual_stride ? "" : ", stride=" + shown_pixels(stride),
      padding == 0 ? "" : ", padding=" + shown_pixels(padding), is_same ? ", padding='same'" : "",
      dilation == 1 ? "" : ", dilation=" + shown_pixels(dilation),
      ceil_mode ? ", ceil_mode=True" : "");
}

Tensor Sliding::initial_filters(std::string_view op, std::int64_t in, std::int64_t out,
                                std::int64_t groups) const {
  check(op);
  check_size(op, "channels", std::min(in, out));
  check_size(op, "groups", groups);
  if (in % groups != 0 || out % groups != 0) {
    fail(Errc::invalid_value, op,
         text("groups: got ", groups, ", expected a divisor of both ", in, " and ", out));
  }
  const std::int64_t taps = kernel_size.height * kernel_size.width;
  check_shape(op, taps, in);
  return uniform_weight(op, taps * in / groups, out, 1.0);
}

}  // namespace spiraltorch::nn
