// The stored settings of the layers for images, for the table of built-in layers.
#pragma once

#include <type_traits>

#include "nn/layer_settings.hpp"
#include "spiraltorch/nn/batch_norm.hpp"
#include "spiraltorch/nn/images.hpp"
#include "spiraltorch/nn/upsampling.hpp"

namespace spiraltorch::nn {

struct ImageSettings {
  template <class Layer>
  using Tag = std::type_identity<Layer>;

  static LayerSettings settings(const Conv2d& layer);
  static LayerSettings settings(const ConvTranspose2d& layer);
  static LayerSettings settings(const Upsample& layer);
  static LayerSettings settings(const MaxPool2d& layer);
  static LayerSettings settings(const AvgPool2d& layer);
  static LayerSettings settings(const BatchNorm& layer);
  /// Of a layer that has only the input's shape.
  static LayerSettings settings(const ImageLayer& layer);

  static Conv2d make(Tag<Conv2d> tag, const LayerArguments& a);
  static ConvTranspose2d make(Tag<ConvTranspose2d> tag, const LayerArguments& a);
  static Upsample make(Tag<Upsample> tag, const LayerArguments& a);
  static MaxPool2d make(Tag<MaxPool2d> tag, const LayerArguments& a);
  static AvgPool2d make(Tag<AvgPool2d> tag, const LayerArguments& a);
  static BatchNorm make(Tag<BatchNorm> tag, const LayerArguments& a);
  static GlobalAvgPool2d make(Tag<GlobalAvgPool2d> tag, const LayerArguments& a);
  static Flatten make(Tag<Flatten> tag, const LayerArguments& a);
};

}  // namespace spiraltorch::nn
