// The arguments of the kernels of the Poincaré ball.
#pragma once

#include <cstdint>
#include <tuple>

#include "runtime/calls/call.hpp"
#include "spiraltorch/base/limits.hpp"

namespace spiraltorch {

/// A ball of curvature −κ whose points satisfy √κ‖x‖ ≤ rim. Most ball kernels take only this; the
/// others pass `rim` after their other doubles.
struct BallSpace {
  double kappa = 1.0;
  double rim = kBallMax;

  auto fields() { return std::tie(kappa, rim); }
};

/// `ball_dist`
struct BallDistCall {
  BallSpace ball;
  bool squared = false;

  auto fields() { return std::tie(ball.kappa, ball.rim, squared); }
};

/// `ball_dist_matrix`
struct BallDistMatrixCall {
  BallSpace ball;
  bool same = false;  ///< both operands are the same tensor, so the diagonal is 0

  auto fields() { return std::tie(ball.kappa, ball.rim, same); }
};

/// `ball_frechet_mean`
struct BallFrechetMeanCall {
  BallSpace ball;
  double tol = 0.0;
  std::int64_t max_iter = 1;

  auto fields() { return std::tie(ball.kappa, tol, ball.rim, max_iter); }
};

/// `ball_sgd_step`
struct BallSgdStepCall {
  BallSpace ball;
  double rate = 0.0;

  auto fields() { return std::tie(ball.kappa, rate, ball.rim); }
};

/// `ball_grad`
struct BallGradCall {
  BallSpace ball;
  OpId op = OpId::ball_project;
  bool squared = false;     ///< the option of `ball_dist`
  std::int64_t wanted = 0;  ///< bit k requests the gradient with respect to operand k

  auto fields() { return std::tie(ball.kappa, ball.rim, op, squared, wanted); }
};

/// `poincare_mlr_grad` `poincare_linear_grad`
struct BallLayerGradCall {
  BallSpace ball;
  std::int64_t wanted = 0;  ///< bit k requests the gradient with respect to operand k

  auto fields() { return std::tie(ball.kappa, ball.rim, wanted); }
};

}  // namespace spiraltorch
