#pragma once

#include <cstdint>
#include <vector>

#include "runtime/calls/ball.hpp"

// The passes of the gyromidpoint over its points, in double.
namespace spiraltorch::cpu {

/// Points in rows, weights beside them (any positive sum).
struct WeightedRows {
  const float* x;
  const float* w;
  std::int64_t rows;
  std::int64_t cols;
  BallSpace ball;
};

struct BallMidpointTable {
  /// Returns Σwλx, followed by Σw(λ − 1). They are NaN if a row is not finite.
  std::vector<double> (*sums)(const WeightedRows& points);
  /// Backpropagates the gradient of these sums to the points and the weights.
  void (*sums_gradient)(const WeightedRows& points, const double* grad_sums, float* grad_x,
                        float* grad_weights);
};

[[nodiscard]] const BallMidpointTable& ball_midpoint_table();

}  // namespace spiraltorch::cpu
