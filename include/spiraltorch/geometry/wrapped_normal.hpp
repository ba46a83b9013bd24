// The wrapped normal distribution on the Poincaré ball.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch {

/// The wrapped normal distribution (Nagano, Yamaguchi, Fujita, Koyama 2019): a normal tangent
/// vector at the origin, with the standard deviations `scale` in hyperbolic length, is
/// parallel-transported to the mean and mapped by the exponential map. `mean` is (1,c) or (r,c);
/// `scale` is a number or a tensor of 1 or r rows and 1 or c columns, finite and > 0. Samples and
/// densities are differentiable in both. Samples are clipped at the ball's boundary, so keep the
/// mean's radius plus a few deviations below 12.2/√κ. Throws `InvalidArgument` if the shapes do not
/// fit or a scale is not finite and positive, and `DeviceError` if the tensors are on different
/// GPUs.
///
/// @code
///   const WrappedNormal normal(Tensor(1, 2, {0.3F, -0.1F}), 0.5);
///   const Tensor points = normal.sample(100, 7);
///   const Tensor densities = normal.log_prob(points);  // (100,1)
/// @endcode
class SPIRALTORCH_API WrappedNormal {
 public:
  WrappedNormal(const Tensor& mean, const Scalars& scale,
                const PoincareBall& ball = PoincareBall());

  [[nodiscard]] const Tensor& mean() const noexcept SPIRALTORCH_BOUND { return mean_; }
  [[nodiscard]] const Tensor& scale() const noexcept SPIRALTORCH_BOUND { return scale_; }
  [[nodiscard]] const PoincareBall& ball() const noexcept SPIRALTORCH_BOUND { return ball_; }
  [[nodiscard]] std::string repr() const;

  /// Draws (rows,c) points: `rows` (by default 1) for a single mean, or one for each of several
  /// means. The noise comes from `Tensor::randn`, and without a seed from the process-wide
  /// generator.
  [[nodiscard]] Tensor sample(std::optional<std::int64_t> rows = {},
                              std::optional<std::uint64_t> seed = {}) const;
  /// Returns the (r,1) log-density at each row of x, with respect to the hyperbolic volume.
  [[nodiscard]] Tensor log_prob(const Tensor& x) const;

 private:
  PoincareBall ball_;
  Tensor mean_;
  Tensor scale_;
};

}  // namespace spiraltorch
