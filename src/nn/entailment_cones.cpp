#include "spiraltorch/nn/entailment_cones.hpp"

#include "base/checks.hpp"
#include "nn/curvatures.hpp"
#include "nn/loss_parts.hpp"
#include "nn/loss_rows.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/geometry/manifold.hpp"
#include "spiraltorch/tensor/dimensions.hpp"

namespace spiraltorch::nn {
namespace {

constexpr std::string_view kConeLoss = "EntailmentConeLoss";

// Below this norm, a parent is too near the origin to define its cone's axis.
constexpr double kLeastAxisNorm = 1e-15;

}  // namespace

// Computes the child's angle and the cone's half aperture with atan2. The paper's acos and asin
// lose half the digits near ±1, and have infinite derivatives there.
Tensor entailment_energy(const Tensor& parent, const Tensor& child, const PoincareBall& ball,
                         double aperture) {
  check_positive("entailment_energy", "aperture", aperture);
  detail::check_same_sizes("entailment_energy", "child", child.sizes(), parent.sizes());
  if (!are_matrices(parent, child)) {
    return detail::unfolded(
        entailment_energy(detail::folded(parent), detail::folded(child), ball, aperture),
        (parent.ndim() < child.ndim() ? child : parent).sizes());
  }
  const Tensor x = ball.project(parent);
  const Tensor norm = x.norm(Axis::cols);

  // The ball is conformal, so the angle between the axis and the geodesic to the child is
  // Euclidean. `heading` is the numerator of (−x) ⊕ child, in a form that avoids cancellation.
  const Tensor axis = x / norm.clamp(kLeastAxisNorm, {});
  const Tensor room = 2.0 / ball.conformal_factor(x);
  const Tensor gap = ball.project(child) - x;
  const Tensor heading = room * gap + ball.curvature() * (gap * gap).sum(Axis::cols) * x;
  const Tensor along = (heading * axis).sum(Axis::cols);
  const Tensor angle = (heading - along * axis).norm(Axis::cols).atan2(along);

  const Tensor hypotenuse = norm / ball.radius();
  const Tensor opposite = aperture * room;
  const Tensor adjacent = ((hypotenuse - opposite) * (hypotenuse + opposite)).relu().sqrt();
  return (angle - opposite.atan2(adjacent)).relu();
}

// Angles are invariant under rescaling.
Tensor learnable_entailment_energy(const Tensor& parent, const Tensor& child,
                                   const LearnableBall& ball, double aperture) {
  return entailment_energy(ball.to_unit(parent), ball.to_unit(child),
                           PoincareBall(-1.0, ball.rim()), aperture);
}

EntailmentConeLoss::EntailmentConeLoss(double curvature, double aperture, double margin, double rim)
    : ball_(curvature, rim), aperture_(aperture), margin_(margin) {
  check_positive(kConeLoss, "aperture", aperture);
  check_positive(kConeLoss, "margin", margin);
}

Tensor EntailmentConeLoss::row_losses(const Tensor& prediction, const Tensor& target) const {
  if (prediction.cols() % 2 != 0) {
    fail(Errc::shape_mismatch, kConeLoss,
         text("prediction: got ", to_text(prediction.shape()),
              ", expected a parent's and a child's point side by side in each row"));
  }
  check_same_shape(kConeLoss, "target", target.shape(), {prediction.rows(), 1});
  check_unit_labels(kConeLoss, target);
  check_space(*this, prediction, {ball_.curvature()});

  const std::int64_t dim = prediction.cols() / 2;
  const Tensor energy = entailment_energy(prediction.slice({}, {.stop = dim}),
                                          prediction.slice({}, {.start = dim}), ball_, aperture_);
  return target * energy + (1.0 - target) * (margin_ - energy).relu();
}

Tensor EntailmentConeLoss::forward(const Tensor& prediction, const Tensor& target) const {
  if (!are_matrices(prediction, target)) return value_by_rows(*this, prediction, target);
  check_target(kConeLoss, prediction, target, false);
  return row_losses(prediction, target).mean();
}

LossResult EntailmentConeLoss::weighted(const Tensor& prediction, const Tensor& target,
                                        const Tensor& weight) const {
  if (!are_matrices(prediction, target)) return result_by_rows(*this, prediction, target, weight);
  return weighted_mean(kConeLoss, prediction, weight,
                       [&](const Tensor& leaf) { return row_losses(leaf, target.detach()); });
}

std::string EntailmentConeLoss::repr() const {
  return text("EntailmentConeLoss(", ball_.curvature(), ", aperture=", aperture_,
              ", margin=", margin_, shown_rim(ball_), ")");
}

}  // namespace spiraltorch::nn
