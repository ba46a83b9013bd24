// The parameter p of a trainable curvature −exp(p), and the rescaling that it implies.
#pragma once

#include <cmath>
#include <string_view>

#include "spiraltorch/geometry/poincare_ball.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::nn {

[[nodiscard]] inline Tensor initial_log_curvature(std::string_view op, double curvature) {
  check_curvature(op, curvature);
  return Tensor::full(1, 1, std::log(-curvature));
}

/// Returns √κ as a number, the factor that converts lengths to those at curvature −1.
[[nodiscard]] inline Tensor unit_factor(const Tensor& log_curvature) {
  return detail::with_ndim(log_curvature.scale(0.5).exp(), 0);
}

}  // namespace spiraltorch::nn
