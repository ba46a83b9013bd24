#include "nn/image_settings.hpp"

namespace spiraltorch::nn {
namespace {

Json pixels_as_json(Pixels size) { return Json::array({size.height, size.width}); }

Pixels stored_pixels(const LayerArguments& a, std::string_view name) {
  const Json& pair = a.settings->at(name);
  return {pair.at(0).get<std::int64_t>(), pair.at(1).get<std::int64_t>()};
}

std::optional<ImageShape> stored_image_shape(const LayerArguments& a) {
  const Json& shape = a.settings->at("input_shape");
  if (shape.is_null()) return {};
  return ImageShape{shape.at(0).get<std::int64_t>(), shape.at(1).get<std::int64_t>(),
                    shape.at(2).get<std::int64_t>()};
}

template <class Pool>
LayerSettings settings_of_pool(const Pool& layer) {
  LayerSettings out = ImageSettings::settings(static_cast<const ImageLayer&>(layer));
  const auto& o = layer.options();
  out.compared = {{"kernel_size", pixels_as_json(layer.kernel_size())},
                  {"stride", pixels_as_json(o.stride.value_or(layer.kernel_size()))},
                  {"padding", pixels_as_json(o.padding)},
                  {"ceil_mode", o.ceil_mode}};
  return out;
}

template <class Convolution>
LayerSettings settings_of_convolution(const Convolution& layer) {
  const auto& o = layer.options();
  LayerSettings out = ImageSettings::settings(static_cast<const ImageLayer&>(layer));
  out.uncompared.set("in_channels", layer.in_channels());
  out.uncompared.set("out_channels", layer.out_channels());
  out.uncompared.set("bias", o.bias);
  out.uncompared.set("name", o.name);
  out.compared = {{"kernel_size", pixels_as_json(layer.kernel_size())},
                  {"stride", pixels_as_json(o.stride)},
                  {"padding", pixels_as_json(o.padding)},
                  {"dilation", pixels_as_json(o.dilation)},
                  {"groups", o.groups}};
  return out;
}

// An empty list is stored as null.
template <class T>
Json numbers_as_json(const std::vector<T>& numbers) {
  Json out = numbers.empty() ? Json() : Json::array();
  for (const T number : numbers) out.push_back(number);
  return out;
}

template <class T>
std::vector<T> stored_numbers(const LayerArguments& a, std::string_view name) {
  std::vector<T> out;
  if (a.settings->at(name).is_null()) return out;
  for (const Json& number : a.settings->at(name)) out.push_back(number.get<T>());
  return out;
}

}  // namespace

// The shape is not compared, because the same weights serve images of other sizes.
LayerSettings ImageSettings::settings(const ImageLayer& layer) {
  const auto shape = layer.input_shape();
  LayerSettings out;
  out.uncompared.set("input_shape",
                     shape ? Json::array({shape->height, shape->width, shape->channels}) : Json());
  return out;
}

LayerSettings ImageSettings::settings(const Conv2d& layer) {
  LayerSettings out = settings_of_convolution(layer);
  if (layer.options().same_padding) out.compared.set("padding", "same");
  return out;
}

Conv2d ImageSettings::make(Tag<Conv2d> /*tag*/, const LayerArguments& a) {
  const bool is_same = a.settings->at("padding") == "same";
  return {a.integer("in_channels"),
          a.integer("out_channels"),
          stored_pixels(a, "kernel_size"),
          {.stride = stored_pixels(a, "stride"),
           .padding = is_same ? Pixels(0) : stored_pixels(a, "padding"),
           .same_padding = is_same,
           .dilation = stored_pixels(a, "dilation"),
           .groups = a.integer("groups"),
           .bias = a.flag("bias"),
           .input_shape = stored_image_shape(a),
           .name = a.word("name")}};
}

LayerSettings ImageSettings::settings(const ConvTranspose2d& layer) {
  LayerSettings out = settings_of_convolution(layer);
  out.compared.set("output_padding", pixels_as_json(layer.options().output_padding));
  return out;
}

ConvTranspose2d ImageSettings::make(Tag<ConvTranspose2d> /*tag*/, const LayerArguments& a) {
  return {a.integer("in_channels"),
          a.integer("out_channels"),
          stored_pixels(a, "kernel_size"),
          {.stride = stored_pixels(a, "stride"),
           .padding = stored_pixels(a, "padding"),
           .output_padding = stored_pixels(a, "output_padding"),
           .groups = a.integer("groups"),
           .bias = a.flag("bias"),
           .dilation = stored_pixels(a, "dilation"),
           .input_shape = stored_image_shape(a),
           .name = a.word("name")}};
}

LayerSettings ImageSettings::settings(const Upsample& layer) {
  const UpsampleOptions& o = layer.options();
  return {.compared = {{"size", numbers_as_json(o.size)},
                       {"scale_factor", numbers_as_json(o.scale_factor)},
                       {"mode", o.mode},
                       {"align_corners", o.align_corners}}};
}

Upsample ImageSettings::make(Tag<Upsample> /*tag*/, const LayerArguments& a) {
  return Upsample({.size = stored_numbers<std::int64_t>(a, "size"),
                   .scale_factor = stored_numbers<double>(a, "scale_factor"),
                   .mode = a.word("mode"),
                   .align_corners = a.flag("align_corners")});
}

LayerSettings ImageSettings::settings(const MaxPool2d& layer) {
  LayerSettings out = settings_of_pool(layer);
  out.compared.set("dilation", pixels_as_json(layer.options().dilation));
  return out;
}

MaxPool2d ImageSettings::make(Tag<MaxPool2d> /*tag*/, const LayerArguments& a) {
  return MaxPool2d(stored_pixels(a, "kernel_size"), {.stride = stored_pixels(a, "stride"),
                                                     .padding = stored_pixels(a, "padding"),
                                                     .dilation = stored_pixels(a, "dilation"),
                                                     .ceil_mode = a.flag("ceil_mode"),
                                                     .input_shape = stored_image_shape(a)});
}

LayerSettings ImageSettings::settings(const AvgPool2d& layer) {
  LayerSettings out = settings_of_pool(layer);
  out.compared.set("count_include_pad", layer.options().count_include_pad);
  return out;
}

AvgPool2d ImageSettings::make(Tag<AvgPool2d> /*tag*/, const LayerArguments& a) {
  return AvgPool2d(stored_pixels(a, "kernel_size"),
                   {.stride = stored_pixels(a, "stride"),
                    .padding = stored_pixels(a, "padding"),
                    .ceil_mode = a.flag("ceil_mode"),
                    .count_include_pad = a.flag("count_include_pad"),
                    .input_shape = stored_image_shape(a)});
}

LayerSettings ImageSettings::settings(const BatchNorm& layer) {
  const BatchNormOptions& o = layer.options();
  LayerSettings out = settings(static_cast<const ImageLayer&>(layer));
  out.uncompared.set("num_features", layer.num_features());
  out.uncompared.set("momentum", o.momentum);
  out.uncompared.set("affine", o.affine);
  out.uncompared.set("name", o.name);
  out.compared.set("eps", o.eps);
  return out;
}

BatchNorm ImageSettings::make(Tag<BatchNorm> /*tag*/, const LayerArguments& a) {
  return BatchNorm(a.integer("num_features"), {.eps = a.number("eps"),
                                               .momentum = a.number("momentum"),
                                               .affine = a.flag("affine"),
                                               .input_shape = stored_image_shape(a),
                                               .name = a.word("name")});
}

GlobalAvgPool2d ImageSettings::make(Tag<GlobalAvgPool2d> /*tag*/, const LayerArguments& a) {
  return GlobalAvgPool2d(stored_image_shape(a));
}

Flatten ImageSettings::make(Tag<Flatten> /*tag*/, const LayerArguments& a) {
  return Flatten(stored_image_shape(a));
}

}  // namespace spiraltorch::nn
