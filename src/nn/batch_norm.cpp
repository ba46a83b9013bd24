#include "spiraltorch/nn/batch_norm.hpp"

#include <algorithm>
#include <utility>

#include "nn/image_shapes.hpp"
#include "nn/init.hpp"
#include "nn/layer_rows.hpp"
#include "nn/running_statistics.hpp"
#include "ops/batch_norm.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/detail.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/zspace/differential_trace.hpp"
#include "tensor/operand_devices.hpp"

namespace spiraltorch::nn {

BatchNorm::BatchNorm(std::int64_t num_features, BatchNormOptions options)
    : ImageLayer("BatchNorm", options.input_shape),
      features_(num_features),
      options_(std::move(options)) {
  check_size(kind(), "num_features", num_features);
  check_positive(kind(), "eps", options_.eps);
  check_momentum(kind(), options_.momentum);
  check_input_shape();
  if (options_.affine) {
    weight_ = register_parameter(options_.name + "::weight",
                                 Parameter(constant_weight(1, num_features, 1.0)));
    bias_ = register_parameter(options_.name + "::bias",
                               Parameter(constant_weight(1, num_features, 0.0)));
  }
  register_buffer("running_mean", initial_buffer({1, features_}, [](auto, auto) { return 0.0; }));
  register_buffer("running_var", initial_buffer({1, features_}, [](auto, auto) { return 1.0; }));
  register_buffer(kBatchCount, Tensor(1, 1));
}

ImageShape BatchNorm::shape_after(const ImageShape& input) const {
  if (features_ != input.channels && features_ != input.size()) {
    fail(Errc::shape_mismatch, kind(),
         text("it gets images of the shape ", shown_shape(input), ", which is (height, width, ",
              "channels), so num_features must be ", input.channels, " and not ", features_,
              kMoveChannelsLast));
  }
  return input;
}

// The one registered now: a copied or unpickled layer has others than it was made with.
Tensor BatchNorm::statistic(std::string_view name) const {
  const StateDict buffers = detail::own_buffers(*this);
  const auto found = std::ranges::find(buffers, name, &StateDict::value_type::first);
  require(found != buffers.end(), Errc::out_of_range, kind(),
          "the buffers of the running statistics were removed: restore them with register_buffer");
  check_same_shape(kind(), name, found->second.shape(), {1, features_});
  return found->second;
}

Tensor BatchNorm::forward(const Tensor& input, bool relu) const {
  if (input_shape()) {
    const ImageShape image = checked_shape(input);
    return as_images(normalised(image_rows(input, image), relu), image, input);
  }
  if (input.ndim() == 4 && input.cols() != features_ && !is_flat) {
    fail(Errc::shape_mismatch, kind(),
         text("input: got ", to_text(input.sizes()), ", expected ", features_, " channels",
              kMoveChannelsLast));
  }
  const LayerRows x(kind(), is_flat ? detail::sample_rows(input) : input, features_);
  return x.unfolded(normalised(x.rows, relu));
}

Tensor BatchNorm::normalised(const Tensor& input, bool relu) const {
  const Tensor mean = running_mean(), variance = running_var();
  const TensorOptions beside{.device = mean.device()};
  const Tensor weight = weight_ ? Tensor(*weight_) : Tensor::full(1, features_, 1.0, beside);
  const Tensor bias = bias_ ? Tensor(*bias_) : Tensor(1, features_, beside);
  const auto own = detail::on_one_device(kind(), {&input, &weight, &bias, &mean, &variance});

  const bool is_frozen = weight_ && !weight.requires_grad() && !bias.requires_grad();
  if (!training() || is_frozen || is_tracing() || input.rows() == 0) {
    return ops::batch_norm(own[0], {own[3], own[4]}, own[1], own[2], options_.eps, relu);
  }

  const ops::ChannelMoments batch = ops::channel_moments(own[0], features_);
  if (batch.count < 2) {
    // The graph gets copies, because the next batch changes the statistics.
    const ops::ChannelMoments running{own[3].clone(), own[4].clone()};
    return ops::batch_norm(own[0], running, own[1], own[2], options_.eps, relu);
  }
  Tensor out = ops::batch_norm(own[0], batch, own[1], own[2], options_.eps, relu);

  // The running variance is the unbiased one, as in PyTorch.
  const detail::ModelLock lock(*this, detail::ModelLock::Purpose::write);
  const Tensor unbiased = batch.variance * (batch.count / (batch.count - 1));
  const StatisticsUpdate update(*this, batch.mean, unbiased, options_.momentum);
  update.move(mean, batch.mean);
  update.move(variance, unbiased);
  return out;
}

std::vector<Parameter*> BatchNorm::kept_parameters() {
  if (!weight_ || !bias_) return {};
  return {&*weight_, &*bias_};
}

std::string BatchNorm::repr() const {
  const BatchNormOptions &o = options_, usual;
  return shown(text(features_, o.eps == usual.eps ? "" : text(", eps=", o.eps),
                    o.momentum == usual.momentum ? "" : text(", momentum=", o.momentum),
                    o.affine ? "" : ", affine=False", ", name='", o.name, "'"));
}

}  // namespace spiraltorch::nn
