// The arguments of the optimiser kernels.
#pragma once

#include <array>
#include <cstdint>
#include <tuple>

#include "runtime/calls/ball.hpp"

namespace spiraltorch {

/// `optim_step`
struct OptimStepCall {
  double rate = 0.0;
  double decay = 0.0;
  double beta1 = 0.0;  ///< SGD: the momentum
  double beta2 = 0.0;
  double eps = 0.0;
  double correction1 = 1.0;  ///< 1 − β₁ᵗ
  double correction2 = 1.0;  ///< 1 − β₂ᵗ
  bool adam = false;
  bool nesterov = false;
  bool decoupled = false;  ///< decay of the weights themselves (AdamW)
  bool lazy = false;       ///< rows without a gradient are skipped
  bool listed = false;     ///< the gradient is sparse, and in[1] lists its rows

  /// Returns `eps`, but at least 1e-19, because in float32 the square of a tiny gradient underflows
  /// to 0.
  [[nodiscard]] double narrow_eps() const noexcept { return eps < 1e-19 ? 1e-19 : eps; }

  auto fields() {
    return std::tie(rate, decay, beta1, beta2, eps, correction1, correction2, adam, nesterov,
                    decoupled, lazy, listed);
  }
};

/// `ball_optim_step`
struct BallOptimStepCall : OptimStepCall {
  BallSpace ball;

  auto fields() {
    return std::tuple_cat(std::tie(ball.kappa), OptimStepCall::fields(), std::tie(ball.rim));
  }
};

/// Decodes the arguments of `ball_optim_step`, or of `optim_step` with an unused ball.
[[nodiscard]] inline BallOptimStepCall read_optim_step(const KernelArgs& args, bool ball) {
  return ball ? read_call<BallOptimStepCall>(args)
              : BallOptimStepCall{read_call<OptimStepCall>(args), {}};
}

/// `optim_squares`
struct OptimSquaresCall {
  BallSpace ball;
  std::int64_t slot = 0;

  auto fields() { return std::tie(ball.kappa, ball.rim, slot); }
};

/// From this size on, `list_sums` reports an element as bad, since its sums could overflow.
inline constexpr float kLargestListedElement = 0x1p47F;

/// One row of the result of `list_sums`. A sum is a pair of float32, whose parts are to be added.
struct ListedSums {
  std::array<float, 2> squares{};  ///< NaN for a bad element
  std::array<float, 2> weight_squares{};
  std::uint32_t rows = 0;
  std::uint32_t of_kernel = 0;
  float first = 0.0F;
  std::uint32_t unused = 0;
};

}  // namespace spiraltorch
