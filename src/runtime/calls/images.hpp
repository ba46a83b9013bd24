// The arguments of the kernels for images. An image is a row, with its channels last.
#pragma once

#include <cstdint>
#include <tuple>

#include "runtime/calls/call.hpp"

namespace spiraltorch {

/// How windows slide along one axis. Tap t of window o reads the pixel
/// o·stride + t·dilation − padding, which may lie outside the image.
struct WindowAxis {
  std::int64_t size, windows, taps, stride, padding, dilation;
};

/// `conv2d`, `conv2d_grad`, `max_pool2d`, `max_pool2d_grad`, `avg_pool2d` and `avg_pool2d_grad`
struct WindowCall {
  std::int64_t height = 1, out_height = 1, taps_y = 1, stride_y = 1, padding_y = 0, dilation_y = 1;
  std::int64_t width = 1, out_width = 1, taps_x = 1, stride_x = 1, padding_x = 0, dilation_x = 1;
  std::int64_t channels = 1;
  bool relu = false;            ///< of a convolution
  bool counts_padding = false;  ///< whether an average counts the taps in the padding
  std::int64_t wanted = 0;      ///< a convolution's gradients: bit 0 for x, and bit 1 for w
  /// Whether each channel is convolved by itself, with a row of w for each tap. Only the CPU can.
  bool is_depthwise = false;

  [[nodiscard]] WindowAxis down() const {
    return {height, out_height, taps_y, stride_y, padding_y, dilation_y};
  }
  [[nodiscard]] WindowAxis across() const {
    return {width, out_width, taps_x, stride_x, padding_x, dilation_x};
  }
  auto fields() {
    return std::tie(height, out_height, taps_y, stride_y, padding_y, dilation_y, width, out_width,
                    taps_x, stride_x, padding_x, dilation_x, channels, relu, counts_padding, wanted,
                    is_depthwise);
  }
};

}  // namespace spiraltorch
