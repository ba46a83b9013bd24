#include "spiraltorch/nn/hyperbolic_loss.hpp"

#include <cmath>
#include <limits>

#include "base/checks.hpp"
#include "base/type.hpp"
#include "nn/curvatures.hpp"
#include "nn/init.hpp"
#include "nn/loss_parts.hpp"
#include "nn/loss_rows.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/geometry/manifold.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "tensor/operand_devices.hpp"
#include "tensor/value_checks.hpp"

namespace spiraltorch::nn {
namespace {

void check_fermi_dirac(std::string_view op, double radius, double temperature) {
  check_finite(op, "radius", radius);
  check_positive(op, "temperature", temperature);
}

// A prediction that is not a number is the loss' to show, and the trainer's to report.
void check_edges(const Tensor& prediction, const Tensor& target) {
  const auto lengths = prediction.data();
  const auto labels = target.data();
  for (std::size_t i = 0; i < lengths.size(); ++i) {
    const std::size_t row = i / static_cast<std::size_t>(prediction.cols());
    if (lengths[i] < 0) {
      fail(Errc::invalid_value, "FermiDiracLoss",
           text("prediction, row ", row, ": got ", lengths[i], ", expected distances >= 0"));
    }
    if (!(labels[i] >= 0 && labels[i] <= 1)) {
      fail(Errc::invalid_value, "FermiDiracLoss",
           text("target, row ", row, ": got ", labels[i], ", expected labels in [0, 1]"));
    }
  }
}

}  // namespace

Tensor fermi_dirac(const Tensor& distance, double radius, double temperature) {
  check_fermi_dirac("fermi_dirac", radius, temperature);
  return ops::sigmoid((radius - distance) / temperature);
}

HyperbolicCrossEntropy::HyperbolicCrossEntropy(double curvature, double epsilon)
    : curvature_(PoincareBall(curvature).curvature()), epsilon_(epsilon) {
  if (epsilon > 0 && epsilon < 0.5) return;
  fail(Errc::invalid_value, "HyperbolicCrossEntropy",
       text("epsilon: got ", epsilon, ", expected a number in (0, 0.5)"));
}

ops::LossParts HyperbolicCrossEntropy::evaluate(const Tensor& prediction, const Tensor& target,
                                                bool gradient) const {
  check_same_shape("HyperbolicCrossEntropy", "target", target.shape(), prediction.shape());
  detail::check_devices("HyperbolicCrossEntropy", {&prediction, &target});
  check_space(*this, prediction, {curvature_});
  const ops::LogisticOptions options{
      .slope = std::sqrt(-curvature_), .low = epsilon_, .high = 1.0 - epsilon_};
  return ops::logistic_loss(prediction, target, options, gradient);
}

Tensor HyperbolicCrossEntropy::forward(const Tensor& prediction, const Tensor& target) const {
  if (!are_matrices(prediction, target)) return value_by_rows(*this, prediction, target);
  check_target("HyperbolicCrossEntropy", prediction, target, false);
  return recorded("logistic_loss", evaluate(prediction, target, is_recorded({&prediction})),
                  {prediction});
}

LossResult HyperbolicCrossEntropy::value_and_gradient(const Tensor& prediction,
                                                      const Tensor& target) const {
  if (!are_matrices(prediction, target)) return result_by_rows(*this, prediction, target);
  return result_of(evaluate(prediction, target, true));
}

LossResult HyperbolicCrossEntropy::weighted(const Tensor& prediction, const Tensor& target,
                                            const Tensor& weight) const {
  if (!are_matrices(prediction, target)) return result_by_rows(*this, prediction, target, weight);
  check_space(*this, prediction, {curvature_});
  const ops::LogisticOptions options{
      .slope = std::sqrt(-curvature_), .low = epsilon_, .high = 1.0 - epsilon_};
  return weighted_logistic("HyperbolicCrossEntropy", prediction, target, weight, options);
}

std::string HyperbolicCrossEntropy::repr() const {
  return text("HyperbolicCrossEntropy(", curvature_, ", ", epsilon_, ")");
}

Tensor PoincareDistanceLoss::forward(const Tensor& prediction, const Tensor& target) const {
  if (!are_matrices(prediction, target)) return value_by_rows(*this, prediction, target);
  check_same_shape("PoincareDistanceLoss", "target", target.shape(), prediction.shape());
  check_target("PoincareDistanceLoss", prediction, target, true);
  check_space(*this, prediction, {ball_.curvature()});
  check_space(*this, target, {ball_.curvature()});
  count_clipped_prediction(*this, prediction, space_of_ball(ball_));
  return ops::mean(ball_.dist(prediction, target, true));
}

LossResult PoincareDistanceLoss::weighted(const Tensor& prediction, const Tensor& target,
                                          const Tensor& weight) const {
  if (!are_matrices(prediction, target)) return result_by_rows(*this, prediction, target, weight);
  check_same_shape("PoincareDistanceLoss", "target", target.shape(), prediction.shape());
  check_space(*this, prediction, {ball_.curvature()});
  check_space(*this, target, {ball_.curvature()});
  count_clipped_prediction(*this, prediction, space_of_ball(ball_));
  return weighted_mean("PoincareDistanceLoss", prediction, weight,
                       [&](const Tensor& leaf) { return ball_.dist(leaf, target.detach(), true); });
}

std::string PoincareDistanceLoss::repr() const {
  return text("PoincareDistanceLoss(", ball_.curvature(), shown_rim(ball_), ")");
}

FermiDiracLoss::FermiDiracLoss(double radius, double temperature)
    : radius_(radius), temperature_(temperature) {
  check_fermi_dirac("FermiDiracLoss", radius, temperature);
}

ops::LossParts FermiDiracLoss::evaluate(const Tensor& prediction, const Tensor& target,
                                        bool gradient) const {
  check_same_shape("FermiDiracLoss", "target", target.shape(), prediction.shape());
  detail::check_devices("FermiDiracLoss", {&prediction, &target});
  const ops::LogisticOptions options{
      .slope = -1.0 / temperature_, .shift = radius_ / temperature_, .checked = true};
  ops::LossParts parts = ops::logistic_loss(prediction, target, options, gradient);
  detail::explain_nan(parts.value,
                      [p = prediction.detach(), t = target.detach()] { check_edges(p, t); });
  return parts;
}

Tensor FermiDiracLoss::forward(const Tensor& prediction, const Tensor& target) const {
  if (!are_matrices(prediction, target)) return value_by_rows(*this, prediction, target);
  check_target("FermiDiracLoss", prediction, target, false);
  return recorded("logistic_loss", evaluate(prediction, target, is_recorded({&prediction})),
                  {prediction});
}

LossResult FermiDiracLoss::value_and_gradient(const Tensor& prediction,
                                              const Tensor& target) const {
  if (!are_matrices(prediction, target)) return result_by_rows(*this, prediction, target);
  return result_of(evaluate(prediction, target, true));
}

LossResult FermiDiracLoss::weighted(const Tensor& prediction, const Tensor& target,
                                    const Tensor& weight) const {
  if (!are_matrices(prediction, target)) return result_by_rows(*this, prediction, target, weight);
  check_same_shape("FermiDiracLoss", "target", target.shape(), prediction.shape());
  const auto explain = [p = prediction.detach(), t = target.detach()] { check_edges(p, t); };
  detail::check_if_outside(prediction, 0.0F, std::numeric_limits<float>::infinity(), explain);
  detail::check_if_outside(target, 0.0F, 1.0F, explain);
  const ops::LogisticOptions options{.slope = -1.0 / temperature_, .shift = radius_ / temperature_};
  return weighted_logistic("FermiDiracLoss", prediction, target, weight, options);
}

std::string FermiDiracLoss::repr() const {
  return text("FermiDiracLoss(", radius_, ", ", temperature_, ")");
}

}  // namespace spiraltorch::nn

spiraltorch::Tensor spiraltorch::detail::LossLogits::of(const nn::Loss& loss,
                                                        const Tensor& output) {
  if (const auto* edges = find_type<const nn::FermiDiracLoss>(&loss)) {
    return (edges->radius_ - output.detach()) / edges->temperature_;
  }
  const auto* margins = find_type<const nn::HyperbolicCrossEntropy>(&loss);
  if (margins == nullptr || margins->curvature_ == -1.0) return output;
  return output.detach() * std::sqrt(-margins->curvature_);
}
