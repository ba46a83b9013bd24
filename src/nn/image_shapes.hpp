// How containers pass the shape of images from layer to layer.
#pragma once

#include <optional>
#include <string>

#include "spiraltorch/nn/images.hpp"
#include "spiraltorch/nn/sequential.hpp"

namespace spiraltorch::nn {

/// Returns "(height, width, channels)".
[[nodiscard]] std::string shown_shape(const ImageShape& shape);

/// Gives a layer that is about to take this position, and the later layers, the shape of the images
/// that reach them from the earlier ones.
void connect_images(const Sequential& chain, std::size_t position, const Module& layer);

}  // namespace spiraltorch::nn
