#pragma once

#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "runtime/calls/ball.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/runtime/kernel.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/tensor/tensor.hpp"

// How operations of the ball are recorded.
namespace spiraltorch::geometry {

/// What kernels get of a ball.
[[nodiscard]] inline BallSpace space_of(const PoincareBall& ball) {
  return {-ball.curvature(), ball.rim()};
}

/// Marks a new result as points of the ball.
[[nodiscard]] inline Tensor points_of(const PoincareBall& ball, Tensor result) {
  return spiraltorch::detail::computed_in(std::move(result), {false, ball.curvature(), ball.rim()});
}

/// A row-wise operation: result row i is a function of the operands' rows i, a row standing alone
/// being repeated. A (r,1) or (1,1) operand `t` counts as a row.
struct RowCall {
  OpId op;
  std::string_view name;
  BallSpace ball;
  bool squared = false;
};

/// `x` repeated to `rows` rows.
[[nodiscard]] KernelOperand repeated(const Tensor& x, std::int64_t rows);

/// The transpose of `x`, in the same memory.
[[nodiscard]] KernelOperand transposed(const Tensor& x);

/// The needed gradients of a row-wise operation, by one launch. Sets `call.wanted`.
template <class Call>
std::vector<std::optional<Tensor>> row_gradients(const std::vector<Tensor>& operands,
                                                 const Tensor& g, const std::vector<bool>& needed,
                                                 OpId op, Call call) {
  std::vector<KernelOperand> in;
  std::vector<KernelOperand> out;
  std::vector<std::optional<Tensor>> gradients(operands.size());
  for (std::size_t k = 0; k < operands.size(); ++k) {
    in.push_back(repeated(operands[k], g.rows()));
    if (!needed[k]) continue;
    call.wanted |= std::int64_t{1} << k;
    gradients[k] = Tensor::empty(g.rows(), operands[k].cols(), g.device());
    out.push_back(detail::operand_of(*gradients[k]));
  }
  in.push_back(detail::operand_of(g));
  launch(op, in, out, call);
  for (std::size_t k = 0; k < operands.size(); ++k) {
    if (!gradients[k] || operands[k].rows() == g.rows()) continue;
    gradients[k] = ops::sum(*gradients[k], Axis::rows);
  }
  return gradients;
}

/// `result` of the call on `operands`, recorded.
[[nodiscard]] Tensor record_rows(Tensor result, const RowCall& call,
                                 const std::vector<Tensor>& operands);

/// Distances of the rows of x and y; where y is x itself, `same`.
[[nodiscard]] Tensor record_dist_matrix(Tensor result, const Tensor& x, const Tensor& y, bool same,
                                        const BallSpace& ball);

/// Launches `ball_frechet_mean` for `count` means. Inside a training step, a GPU's check of
/// convergence is deferred.
[[nodiscard]] Tensor frechet_means(std::span<const KernelOperand> in, std::int64_t count,
                                   const BallFrechetMeanCall& call);

/// A mean of x under weights (r,1), which are `scale` times the tensor `weights`, if any.
struct MeanCall {
  OpId gradient;  ///< the kernel
  std::string_view name;
  const Tensor& x;
  const Tensor& column;
  const Tensor* weights;
  double scale;
  BallSpace ball;
  std::optional<Tensor> divisor{};  ///< (1,1) on a GPU: `scale` is divided by it
};
[[nodiscard]] Tensor record_mean(Tensor result, const MeanCall& call);

}  // namespace spiraltorch::geometry
