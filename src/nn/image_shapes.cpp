#include "nn/image_shapes.hpp"

#include <algorithm>
#include <array>
#include <vector>

#include "base/type.hpp"
#include "nn/init.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/activation.hpp"
#include "spiraltorch/nn/regularise.hpp"
#include "spiraltorch/nn/sequential.hpp"
#include "spiraltorch/nn/transformer.hpp"
#include "spiraltorch/tensor/layout.hpp"

namespace spiraltorch::nn {
namespace {

using KnownShape = std::optional<ImageShape>;

template <class... Layers>
bool is_any_of(const Module& layer) {
  return (... || (exact_type<Layers>(layer) != nullptr));
}

// Returns the shape of a module's result. With `connects`, its image layers get their inputs'.
KnownShape follow_images(const Module& module, KnownShape shape, bool connects) {
  if (const auto* layer = find_type<const ImageLayer>(&module)) {
    if (connects && shape) const_cast<ImageLayer*>(layer)->set_input_shape(*shape);
    return layer->output_shape();
  }
  if (const auto* chain = exact_type<Sequential>(module)) {
    for (const ModulePtr& layer : *chain) shape = follow_images(*layer, shape, connects);
    return shape;
  }
  if (const auto* residual = exact_type<Residual>(module)) {
    const KnownShape inner = follow_images(*residual->module(), shape, connects);
    return shape ? shape : inner;
  }
  return is_any_of<Relu, Gelu, SiLU, Tanh, Sigmoid, Dropout>(module) ? shape : std::nullopt;
}

bool has_image_layer(const Module& module) {
  const auto takes_images = [](const auto& part) {
    return find_type<const ImageLayer>(&*part) != nullptr;
  };
  return takes_images(&module) || std::ranges::any_of(module.descendants(), takes_images);
}

}  // namespace

std::string shown_shape(const ImageShape& shape) {
  return text("(", shape.height, ", ", shape.width, ", ", shape.channels, ")");
}

void connect_images(const Sequential& chain, std::size_t position, const Module& layer) {
  if (position == chain.size() && !has_image_layer(layer)) return;

  // The search goes back to the nearest layer whose result does not depend on its input's shape.
  KnownShape shape;
  for (std::size_t i = position; i-- > 0;) {
    shape = output_shape(*chain[i]);
    if (shape || !follow_images(*chain[i], ImageShape{}, false)) break;
  }
  shape = follow_images(layer, shape, true);
  for (std::size_t i = position + 1; i < chain.size(); ++i) {
    shape = follow_images(*chain[i], shape, true);
  }
}

std::optional<ImageShape> output_shape(const Module& module) {
  return follow_images(module, std::nullopt, false);
}

std::int64_t output_dim(const Module& module) {
  const KnownShape shape = output_shape(module);
  require(shape.has_value(), Errc::invalid_value, "output_dim",
          "the size of the result is known only after image layers whose first one has an "
          "input_shape, and the activations that follow them");
  return shape->size();
}

std::optional<ImageShape> ImageLayer::output_shape() const {
  if (!input_shape_) return {};
  return shape_after(*input_shape_);
}

void ImageLayer::set_input_shape(const ImageShape& shape) {
  if (input_shape_ && *input_shape_ != shape) {
    fail(Errc::shape_mismatch, kind_,
         text("the layer takes images of the shape ", shown_shape(*input_shape_), ", but gets ",
              shown_shape(shape), ". Leave out its input_shape, and use each layer only once"));
  }
  const auto check_sizes = [this](const ImageShape& image) {
    for (const std::int64_t size : {image.height, image.width, image.channels}) {
      check_size(kind_, "input_shape", size);
    }
    check_shape(kind_, image.height, image.width);
    check_shape(kind_, image.height * image.width, image.channels);
  };
  check_sizes(shape);
  check_sizes(shape_after(shape));
  input_shape_ = shape;
}

ImageShape ImageLayer::checked_shape(const Tensor& input) const {
  check_not_moved_from();
  require(input_shape_.has_value(), Errc::invalid_value, kind_,
          "the shape of its images is unknown. Pass input_shape=(height, width, channels), such as "
          "the output_shape of the layer before it. A Sequential passes that on through "
          "activations, but not through a Linear, a function or a module of your own");
  if (input.cols() != input_shape_->size()) {
    fail(Errc::shape_mismatch, kind_,
         text("input: got ", to_text(input.shape()), ", expected a row of ", input_shape_->size(),
              " columns for each image of the shape ", shown_shape(*input_shape_)));
  }
  const std::array own{input_shape_->height, input_shape_->width, input_shape_->channels};
  if (const auto given = detail::image_axes(input);
      !given.empty() && !detail::have_same_order(given, own)) {
    fail(
        Errc::shape_mismatch, kind_,
        text("input: got images of the shape ", detail::shown_axes(given), ", expected ",
             shown_shape(*input_shape_), ", which is (height, width, channels). Correct the ",
             "input_shape, or move the axes, as np.moveaxis(x, -3, -1) does for PyTorch's images"));
  }
  return *input_shape_;
}

std::string ImageLayer::shown(const std::string& arguments) const {
  const std::string shape = input_shape_ ? "input_shape=" + shown_shape(*input_shape_) : "";
  return text(kind_, "(", arguments, arguments.empty() || shape.empty() ? "" : ", ", shape, ")");
}

}  // namespace spiraltorch::nn
