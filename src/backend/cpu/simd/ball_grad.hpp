#pragma once

#include <array>
#include <cstdint>

#include "spiraltorch/base/limits.hpp"

// Vectorised gradients of the ball's most used operations, in double, for rows that are not
// clipped. The few other rows are flagged in `left`, and `../ball_grad.cpp` computes them one by
// one.
namespace spiraltorch::cpu {

enum class BallGradOp : std::uint8_t {
  expmap0,
  logmap0,
  mobius_add,
  expmap,
  logmap,
  dist,
  parallel_transport,
  count_
};

/// A job over rows [0, rows). An operand's rows are `stride` apart; a stride of 0 broadcasts one
/// row.
struct BallGradJob {
  std::array<const float*, 3> in{};
  std::array<std::int64_t, 3> stride{};
  const float* g = nullptr;      ///< the gradient with respect to the result
  std::int64_t g_stride = 0;     ///< row stride of g; `dist` has one number per row
  std::array<float*, 3> out{};   ///< the operands' gradients; null if not needed
  std::uint8_t* left = nullptr;  ///< set to 1 for each row that was skipped
  std::int64_t rows = 0;
  std::int64_t cols = 0;
  double kappa = 1.0;
  double rim = kBallMax;
  bool squared = false;  ///< whether `dist` is squared
};

struct BallGradTable {
  std::array<void (*)(const BallGradJob&), static_cast<std::size_t>(BallGradOp::count_)> run;
};

[[nodiscard]] const BallGradTable& ball_grad_table();

}  // namespace spiraltorch::cpu
