// How containers pass the shape of images from layer to layer.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "spiraltorch/nn/images.hpp"

namespace spiraltorch::nn {

/// Returns "(height, width, channels)".
[[nodiscard]] std::string shown_shape(const ImageShape& shape);

/// Gives the layers from `first` on the shape of the images that reach them from the earlier ones.
void connect_images(std::span<const ModulePtr> layers, std::size_t first);

}  // namespace spiraltorch::nn
