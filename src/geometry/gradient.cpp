#include "geometry/gradient.hpp"

#include <array>

#include "ops/launch.hpp"
#include "runtime/calls/ball_sums.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "tensor/deferred_checks.hpp"

namespace spiraltorch::geometry {
namespace {

using detail::operand_of;
using Gradients = std::vector<std::optional<Tensor>>;

// Gradient by x of the distances to y; g is read by rows of x.
Tensor dist_matrix_gradient(const Tensor& x, const Tensor& y, const KernelOperand& g,
                            const BallSpace& ball) {
  return ops::run_new(OpId::ball_dist_matrix_grad, x.shape(), x.device(),
                      {operand_of(x), operand_of(y), g}, ball);
}

}  // namespace

KernelOperand repeated(const Tensor& x, std::int64_t rows) {
  KernelOperand out = operand_of(x);
  if (x.rows() == 1 && rows != 1) out.row_stride = 0;
  out.rows = rows;
  return out;
}

KernelOperand transposed(const Tensor& x) {
  return {x.buffer().get(), x.cols(), x.rows(), 1, x.cols()};
}

Tensor record_rows(Tensor result, const RowCall& call, const std::vector<Tensor>& operands) {
  return record(std::move(result), call.name, operands, operands, [call](const BackwardContext& c) {
    return row_gradients(c.saved, c.gradient, c.needed, OpId::ball_grad,
                         BallGradCall{call.ball, call.op, call.squared, 0});
  });
}

Tensor record_dist_matrix(Tensor result, const Tensor& x, const Tensor& y, bool same,
                          const BallSpace& ball) {
  const std::vector<Tensor> inputs = same ? std::vector{x} : std::vector{x, y};
  return record(std::move(result), "dist_matrix", inputs, inputs,
                [same, ball](const BackwardContext& c) {
                  const Tensor& a = c.saved[0];
                  const Tensor& b = c.saved[same ? 0 : 1];
                  const KernelOperand g = operand_of(c.gradient);
                  const KernelOperand turned = transposed(c.gradient);
                  const auto by_x = [&] { return dist_matrix_gradient(a, b, g, ball); };
                  const auto by_y = [&] { return dist_matrix_gradient(b, a, turned, ball); };
                  if (same) return Gradients{ops::add(by_x(), by_y())};
                  Gradients out(2);
                  if (c.needed[0]) out[0] = by_x();
                  if (c.needed[1]) out[1] = by_y();
                  return out;
                });
}

Tensor frechet_means(std::span<const KernelOperand> in, std::int64_t count,
                     const BallFrechetMeanCall& call) {
  Tensor means = Tensor::empty(count, in[0].cols, in[0].buffer->device());
  if (means.size() == 0 || !detail::DeferredChecks::defers(means)) {
    launch(OpId::ball_frechet_mean, in, std::array{operand_of(means)}, call);
    return means;
  }
  const Tensor statuses = Tensor::empty(count, 2, means.device());
  launch(OpId::ball_frechet_mean, in, std::array{operand_of(means), operand_of(statuses)}, call);
  detail::check_if_non_finite(statuses, [statuses, call] {
    check_mean_statuses(statuses.data(), call.tol, call.max_iter);
  });
  return means;
}

Tensor record_mean(Tensor result, const MeanCall& call) {
  std::vector<Tensor> inputs{call.x};
  if (call.weights != nullptr) inputs.push_back(*call.weights);
  const std::vector<Tensor> saved{call.x, call.column, result};
  const auto backward = [op = call.gradient, scale = call.scale, divisor = call.divisor,
                         ball = call.ball](const BackwardContext& c) {
    const Tensor& points = c.saved[0];
    Tensor by_x = Tensor::empty(points.rows(), points.cols(), points.device());
    Tensor by_w = Tensor::empty(points.rows(), 1, points.device());
    const std::array in{operand_of(points), operand_of(c.saved[1]), operand_of(c.saved[2]),
                        operand_of(c.gradient)};
    const std::array out{operand_of(by_x), operand_of(by_w)};
    launch(op, in, out, ball);
    Gradients gradients(c.needed.size());
    gradients[0] = by_x;
    if (c.needed.size() > 1) {
      gradients[1] = divisor ? ops::div(by_w, *divisor) : ops::scale(by_w, scale);
    }
    return gradients;
  };
  return record(std::move(result), call.name, inputs, saved, backward);
}

}  // namespace spiraltorch::geometry
