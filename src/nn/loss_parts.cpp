#include "nn/loss_parts.hpp"

#include <cmath>
#include <optional>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/recording.hpp"
#include "tensor/deferred_checks.hpp"
#include "tensor/operand_devices.hpp"
#include "tensor/value_checks.hpp"

namespace spiraltorch::nn {

Tensor weight_beside(std::string_view op, const Tensor& prediction, const Tensor& weight) {
  check_same_shape(op, "weight", weight.shape(), {prediction.rows(), 1});
  return weight.detach().to(prediction.device());
}

void check_weight_values(std::string_view op, const Tensor& weight) {
  const auto values = weight.host();
  for (std::int64_t i = 0; i < weight.rows(); ++i) {
    const float value = values.get()[i];
    if (value >= 0 && std::isfinite(value)) continue;
    fail(Errc::invalid_value, op,
         text("weight, row ", i, ": got ", value, ", expected a finite number >= 0"));
  }
}

LossResult mean_of_entries(std::string_view op, const Tensor& prediction, const Tensor& target,
                           const Tensor* weight, const EntryLossCall& loss) {
  check_same_shape(op, "target", target.shape(), prediction.shape());
  if (const auto gpu = detail::gpu_to_follow(op, {&prediction, &target})) {
    return mean_of_entries(op, prediction.to(*gpu), target.to(*gpu), weight, loss);
  }
  std::optional<Tensor> weights;
  if (weight != nullptr) weights = weight_beside(op, prediction, *weight);
  check_shape(op, prediction.rows(), prediction.cols());

  LossResult out = result_of(ops::entry_loss(prediction, target, weights, loss));
  if (weights) {
    detail::check_if_non_finite(out.value, [op, all = *weights] { check_weight_values(op, all); });
  }
  return out;
}

LossResult weighted_logistic(std::string_view op, const Tensor& prediction, const Tensor& target,
                             const Tensor& weight, const ops::LogisticOptions& options) {
  return mean_of_entries(op, prediction, target, &weight,
                         {.slope = options.slope,
                          .shift = options.shift,
                          .low = options.low,
                          .high = options.high,
                          .kind = EntryLoss::logistic});
}

LossResult weighted_mean(std::string_view op, const Tensor& prediction, const Tensor& weight,
                         const std::function<Tensor(const Tensor&)>& row_losses) {
  const Tensor weights = weight_beside(op, prediction, weight);
  const Tensor shares = weights.size() == 0 ? weights : ops::row_shares(weights);
  detail::check_if_non_finite(shares, [op, weights] { check_weight_values(op, weights); });

  const Recording recording;
  Tensor leaf = prediction.detach();
  leaf.requires_grad_();
  const Tensor value = (row_losses(leaf) * shares).sum();
  value.backward();
  return {value.detach(), *leaf.grad()};
}

void check_unit_labels(std::string_view op, const Tensor& target) {
  detail::check_if_outside(target, 0.0F, 1.0F, [op, given = target.detach()] {
    const auto labels = given.host();
    for (std::int64_t i = 0; i < given.size(); ++i) {
      const float label = labels.get()[i];
      if (label >= 0 && label <= 1) continue;
      fail(Errc::invalid_value, op,
           text("target, row ", i / given.cols(), ": got ", label, ", expected labels in [0, 1]"));
    }
  });
}

}  // namespace spiraltorch::nn
