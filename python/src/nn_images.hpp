// What the bindings of image layers share, also with those of containers.
#pragma once

#include <optional>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/nn/images.hpp>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "bind.hpp"

using ShapeOfImages = std::optional<std::tuple<std::int64_t, std::int64_t, std::int64_t>>;

[[nodiscard]] inline ShapeOfImages shape_for_python(
    const std::optional<st::nn::ImageShape>& shape) {
  if (!shape) return {};
  return std::tuple(shape->height, shape->width, shape->channels);
}

template <class Class>
void def_output_shape(Class& c) {
  using Layer = typename Class::Type;
  c.def_prop_ro(
      "output_shape",
      [](const Layer& layer) { return shape_for_python(st::nn::output_shape(layer)); },
      "The (height, width, channels) of the result's images, or None if they are unknown.");
  c.def_prop_ro(
      "output_dim",
      [](const Layer& layer) {
        try {
          return st::nn::output_dim(layer);
        } catch (const st::InvalidArgument& error) {
          throw nb::attribute_error(error.what());
        }
      },
      "The columns of the result's images, which a following head takes.");
}

using GivenPixels = Given<"int | collections.abc.Sequence[int]">;
using GivenImageShape = Given<"collections.abc.Sequence[int]">;

// These read the arguments of constructors.
[[nodiscard]] std::vector<std::int64_t> sizes_in(const char* op, const char* name,
                                                 nb::handle given);
[[nodiscard]] st::nn::Pixels pixels_of(const char* op, const char* name, nb::handle given);
[[nodiscard]] std::optional<st::nn::ImageShape> image_shape_of(const char* op, nb::handle given);
[[nodiscard]] bool is_same_padding(const char* op, nb::handle padding);

inline constexpr const char* kInputShapeDoc = R"(
input_shape : tuple of int, optional
    The images' (height, width, channels), or (height, width) for one channel. With it, the layer
    also takes each image as a row, refuses other sizes, and knows its `output_shape`.)";

/// `doc` ends with the parameters before `input_shape`.
template <class Layer>
nb::class_<Layer, st::nn::Module> image_layer(nb::module_& m, const char* name,
                                              const std::string& doc) {
  nb::class_<Layer, st::nn::Module> c(m, name, nb::is_final(), (doc + kInputShapeDoc).c_str());
  c.def_prop_ro(
      "input_shape", [](const Layer& layer) { return shape_for_python(layer.input_shape()); },
      "The (height, width, channels) of the input's images, or None if the layer takes any.");
  def_output_shape(c);
  return c;
}

[[nodiscard]] inline std::pair<std::int64_t, std::int64_t> as_pair(st::nn::Pixels size) {
  return {size.height, size.width};
}

/// Offers an option as a read-only attribute of its name in PyTorch.
template <class Layer, class Options, class Value>
void def_option(nb::class_<Layer, st::nn::Module>& c, const char* name, Value Options::* option,
                const char* doc) {
  if constexpr (std::is_same_v<Value, st::nn::Pixels>) {
    c.def_prop_ro(name, [option](const Layer& l) { return as_pair(l.options().*option); }, doc);
  } else {
    c.def_prop_ro(name, [option](const Layer& l) { return l.options().*option; }, doc);
  }
}

inline constexpr const char* kStrideDoc = "The distance between two windows, down and across.";
inline constexpr const char* kDilationDoc =
    "The distance between two pixels of a window, down and across.";

/// Binds the attributes that a convolution and its transpose share.
template <class Layer>
void def_filters(nb::class_<Layer, st::nn::Module>& c) {
  using Options = std::remove_cvref_t<decltype(std::declval<const Layer&>().options())>;
  c.def_prop_ro("in_channels", &Layer::in_channels, "The channels of the input.");
  c.def_prop_ro("out_channels", &Layer::out_channels, "The channels of the result.");
  c.def_prop_ro(
      "kernel_size", [](const Layer& layer) { return as_pair(layer.kernel_size()); },
      "The height and width of a filter.");
  c.def_prop_ro("weight", &Layer::weight,
                "The filters as columns. A filter has its channels last, like an image.");
  c.def_prop_ro("bias", &Layer::bias, "A row with a number for each output channel, or None.");
  def_option(c, "stride", &Options::stride, kStrideDoc);
  def_option(c, "dilation", &Options::dilation, kDilationDoc);
  def_option(c, "groups", &Options::groups, "The number of groups of channels.");
}

void bind_nn_images(nb::module_& m);
void bind_nn_upsampling(nb::module_& m);
void bind_nn_recurrent(nb::module_& m);
