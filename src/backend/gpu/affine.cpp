
#include "backend/gpu/kernels.hpp"
#include "backend/gpu/parts.hpp"
#include "backend/gpu/task.hpp"
#include "backend/gpu/temporary.hpp"
#include "runtime/calls/ball.hpp"
#include "runtime/calls/matmul.hpp"

// Composes nn.PoincareLinear from other kernels. exp0(t) is kept as pairs of float32, because near
// the boundary the addition of the bias needs more digits than one float32 has.
namespace spiraltorch::gpu {
namespace {

KernelOperand repeated(KernelOperand row, std::int64_t rows) {
  row.rows = rows;
  row.row_stride = 0;
  return row;
}

// Returns the element type of intermediate rows: float32 pairs, or plain float32 if the pairs would
// exceed the largest GPU binding.
ElementType between(const KernelArgs& args, const KernelOperand& rows) {
  KernelOperand pairs = rows;
  pairs.type = ElementType::f64;
  return fits_whole(device_of(args), pairs) ? ElementType::f64 : ElementType::f32;
}

void poincare_linear(const KernelArgs& args) {
  const KernelOperand& x = args.in[0];
  const KernelOperand& y = args.out[0];
  const KernelOperand& t = args.out[1];
  const auto ball = read_call<BallSpace>(args);
  const Temporary logs(x, {x.rows, x.cols});
  run_op(OpId::ball_logmap0, {x}, {logs.operand}, ball);
  run_op(OpId::matmul, {logs.operand, args.in[1]}, {t}, MatmulCall{});
  if (args.in.size() == 2) return run_op(OpId::ball_expmap0, {t}, {y}, ball);
  const Temporary moved(x, {y.rows, y.cols}, between(args, y));
  run_op(OpId::ball_expmap0, {t}, {moved.operand}, ball);
  run_op(OpId::ball_mobius_add, {moved.operand, repeated(args.in[2], y.rows)}, {y}, ball);
}

void unary_gradient(OpId op, const KernelOperand& x, const KernelOperand& g,
                    const KernelOperand& out, const BallSpace& ball) {
  run_op(OpId::ball_grad, {x, g}, {out}, BallGradCall{.ball = ball, .op = op, .wanted = 1});
}

// Backpropagates g through the addition of the bias b. Writes the gradient with respect to exp0(t)
// to `out`, and the gradient with respect to b to `by_b` unless it is null.
void bias_gradient(const KernelArgs& args, const KernelOperand& t, const KernelOperand& g,
                   const KernelOperand& out, const KernelOperand* by_b, const BallSpace& ball) {
  const Temporary moved(t, {t.rows, t.cols}, between(args, t));
  const Temporary each(t, {t.rows, t.cols});
  run_op(OpId::ball_expmap0, {t}, {moved.operand}, ball);
  run_op(OpId::ball_grad, {moved.operand, repeated(args.in[2], t.rows), g}, {out, each.operand},
         BallGradCall{.ball = ball, .op = OpId::ball_mobius_add, .wanted = 3});
  if (by_b != nullptr) run_op(OpId::sum, {each.operand}, {*by_b}, {0});
}

void poincare_linear_grad(const KernelArgs& args) {
  const KernelOperand& x = args.in[0];
  const KernelOperand& w = args.in[1];
  const bool has_b = args.in.size() > 4;
  const KernelOperand& t = args.in[has_b ? 3 : 2];
  KernelOperand g = args.in[has_b ? 4 : 3];
  const auto [ball, wanted] = read_call<BallLayerGradCall>(args);
  const KernelOperand* next = args.out.data();
  const KernelOperand* by_x = (wanted & 1) != 0 ? next++ : nullptr;
  const KernelOperand* by_w = (wanted & 2) != 0 ? next++ : nullptr;
  const KernelOperand* by_b = (wanted & 4) != 0 ? next++ : nullptr;
  const Temporary by_moved(t, {t.rows, t.cols});
  if (has_b) {
    bias_gradient(args, t, g, by_moved.operand, by_b, ball);
    g = by_moved.operand;
  }
  if (by_x == nullptr && by_w == nullptr) return;
  const Temporary by_t(t, {t.rows, t.cols});
  unary_gradient(OpId::ball_expmap0, t, g, by_t.operand, ball);
  const Temporary rows(x, {x.rows, x.cols});
  if (by_w != nullptr) {
    run_op(OpId::ball_logmap0, {x}, {rows.operand}, ball);
    run_op(OpId::matmul, {rows.operand, by_t.operand}, {*by_w}, MatmulCall{.trans_a = true});
  }
  if (by_x == nullptr) return;
  run_op(OpId::matmul, {by_t.operand, w}, {rows.operand}, MatmulCall{.trans_b = true});
  unary_gradient(OpId::ball_logmap0, x, rows.operand, *by_x, ball);
}

}  // namespace

void register_affine(KernelTable& table) {
  set_kernel(table, OpId::poincare_linear, poincare_linear);
  set_kernel(table, OpId::poincare_linear_grad, poincare_linear_grad);
}

}  // namespace spiraltorch::gpu
