#include "nn/image_shapes.hpp"

#include <utility>

#include "base/type.hpp"
#include "nn/init.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/activation.hpp"
#include "spiraltorch/nn/regularise.hpp"
#include "spiraltorch/nn/sequential.hpp"
#include "spiraltorch/nn/transformer.hpp"
#include "spiraltorch/tensor/samples.hpp"

namespace spiraltorch::nn {
namespace {

using KnownShape = std::optional<ImageShape>;

template <class... Layers>
bool is_any_of(const Module& layer) {
  return (... || (exact_type<Layers>(layer) != nullptr));
}

// Returns the shape of a module's result, for images of a shape that may be unknown.
KnownShape follow_images(const Module& module, KnownShape shape) {
  if (const auto* layer = find_type<const ImageLayer>(&module)) {
    return shape && !layer->input_shape() ? layer->shape_after(*shape) : layer->output_shape();
  }
  if (const auto* chain = exact_type<Sequential>(module)) {
    for (const ModulePtr& layer : *chain) shape = follow_images(*layer, shape);
    return shape;
  }
  if (const auto* residual = exact_type<Residual>(module)) {
    return shape ? shape : follow_images(*residual->module(), shape);
  }
  return is_any_of<Relu, Gelu, SiLU, Tanh, Sigmoid, Dropout, Identity>(module) ? shape
                                                                               : std::nullopt;
}

}  // namespace

void check_image_sizes(std::string_view op, const ImageShape& image) {
  for (const std::int64_t size : {image.height, image.width, image.channels}) {
    check_size(op, "input_shape", size);
  }
  check_shape(op, image.height, image.width);
  check_shape(op, image.height * image.width, image.channels);
}

void check_channels(std::string_view op, const ImageShape& image, std::int64_t in_channels) {
  if (image.channels == in_channels) return;
  fail(Errc::shape_mismatch, op,
       text("it gets images of the shape ", shown_shape(image), ", which is (height, width, ",
            "channels), so in_channels must be ", image.channels, " and not ", in_channels,
            kMoveChannelsLast));
}

std::string shown_shape(const ImageShape& shape) {
  return text("(", shape.height, ", ", shape.width, ", ", shape.channels, ")");
}

std::optional<ImageShape> output_shape(const Module& module) {
  return follow_images(module, std::nullopt);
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

void ImageLayer::check_input_shape() const {
  if (!input_shape_) return;
  check_image_sizes(kind_, *input_shape_);
  check_image_sizes(kind_, shape_after(*input_shape_));
}

ImageShape ImageLayer::checked_shape(const Tensor& input) const {
  check_not_moved_from();
  const Sizes& sizes = input.sizes();
  if (!input_shape_) {
    if (sizes.ndim() == 4 && sizes.product(1, 4) > 0) return {sizes[1], sizes[2], sizes[3]};
    fail(
        Errc::shape_mismatch, kind_,
        text("input: got ", to_text(sizes), ", expected images of the shape (N, height, width, ",
             "channels). x[..., None] adds one channel, and x[None] a batch of one. For images in ",
             "rows, pass input_shape=(height, width, channels)"));
  }

  const ImageShape& own = *input_shape_;
  const bool fits = sizes.ndim() <= 2
                        ? input.cols() == own.size()
                        : detail::have_same_order(sizes.part(1, sizes.ndim()),
                                                  {own.height, own.width, own.channels});
  if (fits) return own;
  fail(Errc::shape_mismatch, kind_,
       text("input: got ", to_text(sizes), ", expected images of the shape ", shown_shape(own),
            ", which is (height, width, channels), or a row of ", own.size(),
            " columns for each. Without an input_shape, the layer takes any size",
            sizes.ndim() == 4 && sizes[3] != own.channels ? kMoveChannelsLast : ""));
}

Tensor ImageLayer::image_rows(const Tensor& input, const ImageShape& image) {
  return detail::viewed(input, Shape{input.size() / image.size(), image.size()});
}

Tensor ImageLayer::as_images(Tensor rows, const ImageShape& result, const Tensor& input) const {
  if (is_flat) return detail::with_ndim(std::move(rows), input.ndim() == 1 ? 1 : 2);
  const Sizes sizes{rows.size() / result.size(), result.height, result.width, result.channels};
  return detail::relabelled(std::move(rows), sizes);
}

std::string ImageLayer::shown(const std::string& arguments) const {
  const std::string shape = input_shape_ ? "input_shape=" + shown_shape(*input_shape_) : "";
  return text(kind_, "(", arguments, arguments.empty() || shape.empty() ? "" : ", ", shape, ")");
}

}  // namespace spiraltorch::nn
