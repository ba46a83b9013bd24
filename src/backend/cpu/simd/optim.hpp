#pragma once

#include <cstdint>

#include "runtime/calls/optim.hpp"

// Optimiser steps of rows, one version per instruction set. Euclidean steps are evaluated in
// float32, those on the ball in double and rounded once on store.
namespace spiraltorch::cpu {

/// Of flat space as well, where the ball means nothing.
using OptimRule = BallOptimStepCall;

/// Gradient, weights and state of one parameter. Absent state is null.
struct OptimRows {
  const float* g = nullptr;
  float* w = nullptr;
  float* first = nullptr;
  float* second = nullptr;  ///< on the ball one number a row
  float* most = nullptr;    ///< amsgrad's maximum of `second`
  std::int64_t count = 0;   ///< rows
  std::int64_t cols = 0;
};

struct OptimTable {
  /// Euclidean: rows·cols elements in sequence.
  void (*flat)(const OptimRule& rule, const OptimRows& rows);
  /// On the ball.
  void (*ball)(const OptimRule& rule, const OptimRows& rows);
  /// Σ |g|²/λ² over the rows.
  double (*ball_squares)(double kappa, double rim, const float* w, const float* g,
                         std::int64_t count, std::int64_t cols);
  /// Whether a run of n elements is all zero (of either sign).
  bool (*all_zero)(const float* x, std::int64_t n);
};

[[nodiscard]] const OptimTable& optim_table();

}  // namespace spiraltorch::cpu
