// How the windows of a convolution or a pooling layer slide over images.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "ops/images.hpp"
#include "spiraltorch/nn/images.hpp"

namespace spiraltorch::nn {

[[nodiscard]] std::string shown_pixels(Pixels size);

struct Sliding {
  Pixels kernel_size, stride, padding, dilation = 1;
  bool is_same = false, ceil_mode = false;

  void check(std::string_view op) const;
  void check_as_pooling(std::string_view op) const;
  /// Checks the settings, and returns the first weight of a convolution.
  [[nodiscard]] Tensor initial_filters(std::string_view op, std::int64_t in, std::int64_t out,
                                       std::int64_t groups) const;

  [[nodiscard]] WindowAxis axis(std::int64_t size, std::int64_t Pixels::* side) const;
  [[nodiscard]] WindowCall over(const ImageShape& image) const;
  /// Returns the shape of the result, or throws if no window fits.
  [[nodiscard]] ImageShape result(std::string_view op, const ImageShape& image,
                                  std::int64_t channels) const;
  /// Returns the constructor's arguments.
  [[nodiscard]] std::string shown(Pixels usual_stride) const;
};

}  // namespace spiraltorch::nn
