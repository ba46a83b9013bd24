// Hyperbolic entailment cones (Ganea, Bécigneul & Hofmann 2018), which embed a partial order.
#pragma once

#include <string>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"
#include "spiraltorch/nn/learnable_ball.hpp"
#include "spiraltorch/nn/loss.hpp"

namespace spiraltorch::nn {

/// Returns the (r,1) angles by which each child lies outside its parent's cone, and 0 inside it.
///
/// The cone at a parent x opens away from the origin, with the half aperture asin(K(1 −
/// κ‖x‖²)/(√κ‖x‖)), where K is `aperture`. Near the origin, where the sine would exceed 1, the cone
/// is a half-space. Throws `InvalidArgument` if K is not positive or the shapes differ.
[[nodiscard]] SPIRALTORCH_API Tensor entailment_energy(const Tensor& parent, const Tensor& child,
                                                       const PoincareBall& ball = PoincareBall(),
                                                       double aperture = 0.1);

/// Returns the `entailment_energy` in a ball whose curvature is trained.
[[nodiscard]] SPIRALTORCH_API Tensor learnable_entailment_energy(const Tensor& parent,
                                                                 const Tensor& child,
                                                                 const LearnableBall& ball,
                                                                 double aperture = 0.1);

/// The mean of t·E + (1 − t)·max(0, margin − E), where E is the `entailment_energy` and t is the
/// target.
///
/// Each row of the prediction holds a parent's point and then its child's, as `PoincareEmbedding`
/// returns them for pairs. The target t is 1 for a true pair and 0 for a negative one. `forward`
/// throws `InvalidArgument` (`shape_mismatch`) if the number of columns is odd, and
/// `InvalidArgument` if t is outside [0, 1].
class SPIRALTORCH_API EntailmentConeLoss final : public Loss {
 public:
  /// Throws `InvalidArgument` if `aperture` or `margin` is not positive, and as `PoincareBall`
  /// does.
  explicit EntailmentConeLoss(double curvature = -1.0, double aperture = 0.1, double margin = 1.0,
                              double rim = kBallMax);
  [[nodiscard]] Tensor forward(const Tensor& prediction, const Tensor& target) const override;
  [[nodiscard]] LossResult weighted(const Tensor& prediction, const Tensor& target,
                                    const Tensor& weight) const override;
  [[nodiscard]] std::string repr() const override;

 private:
  [[nodiscard]] Tensor row_losses(const Tensor& prediction, const Tensor& target) const;
  PoincareBall ball_;
  double aperture_;
  double margin_;
};

}  // namespace spiraltorch::nn
