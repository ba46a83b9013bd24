#include <cmath>
#include <string>
#include <string_view>
#include <utility>

#include "nn/loss_parts.hpp"
#include "nn/loss_reduction.hpp"
#include "nn/loss_rows.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "tensor/operand_devices.hpp"

// Losses that are a mean over entries.
namespace spiraltorch::nn {
namespace {

LossResult absolute(const Tensor& prediction, const Tensor& target, const Tensor* weight) {
  return mean_of_entries("MeanAbsoluteError", prediction, target, weight,
                         {.kind = EntryLoss::absolute});
}

LossResult huber(const Tensor& prediction, const Tensor& target, const Tensor* weight,
                 double delta) {
  return mean_of_entries("Huber", prediction, target, weight,
                         {.delta = delta, .kind = EntryLoss::huber});
}

void check_binary(const Tensor& prediction, const Tensor& target) {
  check_same_shape("BinaryCrossEntropy", "target", target.shape(), prediction.shape());
  check_unit_labels("BinaryCrossEntropy", target);
}

// Records a loss of the difference, whose gradient by the target is the negative one.
Tensor recorded_difference(std::string_view op, LossResult result, const Tensor& prediction,
                           const Tensor& target) {
  if (!is_recorded({&target})) return recorded(op, std::move(result), prediction);
  const DeviceId device = result.value.device();
  return recorded(op, ops::LossParts{std::move(result.value), std::move(result.gradient)},
                  {prediction.to(device), target.to(device)});
}

}  // namespace

Tensor MeanAbsoluteError::forward(const Tensor& prediction, const Tensor& target) const {
  if (!are_matrices(prediction, target)) return value_by_rows(*this, prediction, target);
  check_target("MeanAbsoluteError", prediction, target, true);
  if (!is_mean(*this)) {
    check_same_shape("MeanAbsoluteError", "target", target.shape(), prediction.shape());
    return reduced(*this, (prediction - target).abs());
  }
  return recorded_difference("absolute_error", absolute(prediction, target, nullptr), prediction,
                             target);
}
LossResult MeanAbsoluteError::value_and_gradient(const Tensor& prediction,
                                                 const Tensor& target) const {
  if (!are_matrices(prediction, target)) return result_by_rows(*this, prediction, target);
  if (!is_mean(*this)) return Loss::value_and_gradient(prediction, target);
  return absolute(prediction, target, nullptr);
}
LossResult MeanAbsoluteError::weighted(const Tensor& prediction, const Tensor& target,
                                       const Tensor& weight) const {
  if (!are_matrices(prediction, target)) return result_by_rows(*this, prediction, target, weight);
  require_mean("weighted", *this);
  return absolute(prediction, target, &weight);
}
std::string MeanAbsoluteError::repr() const {
  return text("MeanAbsoluteError(", reduction_argument(*this), ")");
}

Huber::Huber(double delta) : delta_(delta) {
  if (delta > 0 && std::isfinite(delta)) return;
  fail(Errc::invalid_value, "Huber", text("delta: got ", delta, ", expected a finite number > 0"));
}
Tensor Huber::forward(const Tensor& prediction, const Tensor& target) const {
  if (!are_matrices(prediction, target)) return value_by_rows(*this, prediction, target);
  check_target("Huber", prediction, target, true);
  return recorded_difference("huber", huber(prediction, target, nullptr, delta_), prediction,
                             target);
}
LossResult Huber::value_and_gradient(const Tensor& prediction, const Tensor& target) const {
  if (!are_matrices(prediction, target)) return result_by_rows(*this, prediction, target);
  return huber(prediction, target, nullptr, delta_);
}
LossResult Huber::weighted(const Tensor& prediction, const Tensor& target,
                           const Tensor& weight) const {
  if (!are_matrices(prediction, target)) return result_by_rows(*this, prediction, target, weight);
  return huber(prediction, target, &weight, delta_);
}
std::string Huber::repr() const { return text("Huber(", delta_, ")"); }

Tensor BinaryCrossEntropy::forward(const Tensor& prediction, const Tensor& target) const {
  if (!are_matrices(prediction, target)) return value_by_rows(*this, prediction, target);
  check_target("BinaryCrossEntropy", prediction, target, true);
  check_binary(prediction, target);
  if (!is_mean(*this) || is_recorded({&target})) {
    // This is softplus(p) - t·p, in a form that does not cancel.
    return reduced(*this,
                   target * (-prediction).softplus() + (1.0 - target) * prediction.softplus());
  }
  return recorded("logistic_loss",
                  ops::logistic_loss(prediction, target, {}, is_recorded({&prediction})),
                  {prediction});
}
LossResult BinaryCrossEntropy::value_and_gradient(const Tensor& prediction,
                                                  const Tensor& target) const {
  if (!are_matrices(prediction, target)) return result_by_rows(*this, prediction, target);
  if (!is_mean(*this)) return Loss::value_and_gradient(prediction, target);
  detail::check_devices("BinaryCrossEntropy", {&prediction, &target});
  check_binary(prediction, target);
  return result_of(ops::logistic_loss(prediction, target, {}, true));
}
LossResult BinaryCrossEntropy::weighted(const Tensor& prediction, const Tensor& target,
                                        const Tensor& weight) const {
  if (!are_matrices(prediction, target)) return result_by_rows(*this, prediction, target, weight);
  require_mean("weighted", *this);
  check_binary(prediction, target);
  return weighted_logistic("BinaryCrossEntropy", prediction, target, weight, {});
}
std::string BinaryCrossEntropy::repr() const {
  return text("BinaryCrossEntropy(", reduction_argument(*this), ")");
}

}  // namespace spiraltorch::nn
