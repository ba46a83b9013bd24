// What the bindings of image layers share with those of containers.
#pragma once

#include <optional>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/nn/images.hpp>
#include <tuple>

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

void bind_nn_images(nb::module_& m);
