// What the image layers share to check and to name shapes.
#pragma once

#include <string>

#include "spiraltorch/nn/images.hpp"

namespace spiraltorch::nn {

inline constexpr const char* kMoveChannelsLast =
    ". The channels come last: convert PyTorch's images with x.permute(0, 2, 3, 1)";

/// Throws unless all sizes are positive, and a tensor can hold such an image.
void check_image_sizes(std::string_view op, const ImageShape& image);

/// Throws unless the images have the channels that a convolution takes.
void check_channels(std::string_view op, const ImageShape& image, std::int64_t in_channels);

/// Returns "(height, width, channels)".
[[nodiscard]] std::string shown_shape(const ImageShape& shape);

}  // namespace spiraltorch::nn
