#include "runtime/calls/lorentz.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "backend/cpu/cpu.hpp"
#include "backend/cpu/pair_distances.hpp"
#include "backend/cpu/simd/lorentz_rows.hpp"
#include "runtime/calls/ball.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::cpu {
namespace {

// An operation, or its `wanted` gradients if the gradient by its result follows the operands.
void run_lorentz(const LorentzInfo& info, const BallSpace& space, const KernelArgs& args,
                 std::int64_t wanted = 1) {
  LorentzJob job{.info = info, .kappa = space.kappa, .rim = space.rim, .cols = args.in[0].cols};
  const std::size_t operands = info.roles.size();
  for (std::size_t k = 0, next = 0; k < operands; ++k) {
    job.in[k] = data<const float>(args.in[k]);
    job.stride[k] = args.in[k].row_stride;
    if ((wanted >> k & 1) != 0) job.out[k] = data<float>(args.out[next++]);
  }
  if (args.in.size() > operands) {
    job.g = data<const float>(args.in[operands]);
    job.g_stride = args.in[operands].row_stride;
  }
  const std::int64_t grain = std::max<std::int64_t>(8, 131072 / (job.cols + 32));
  parallel_for(args.in[0].rows, grain,
               [&](std::int64_t begin, std::int64_t end) { lorentz_table().run(job, begin, end); });
}

void lorentz_rows(const KernelArgs& args) {
  const auto call = read_call<LorentzRowsCall>(args);
  run_lorentz(lorentz_info(call.op), {call.kappa}, args);
}

void lorentz_rows_grad(const KernelArgs& args) {
  const auto call = read_call<LorentzRowsGradCall>(args);
  run_lorentz(lorentz_info(call.op), {call.kappa}, args, call.wanted);
}

void ball_to_lorentz(const KernelArgs& args) {
  run_lorentz(kFromPoincare, read_call<BallSpace>(args), args);
}

// `lorentz_dist_matrix` by matrix products, if they can serve these operands.
bool lorentz_pairs_by_product(const KernelArgs& args) {
  auto* out = data<float>(args.out[0]);
  const double kappa = args.scalars[0];
  if (args.in.size() == 2) return distances_by_product({args.in[0], args.in[1], kappa, {}}, out);
  std::vector<KernelOperand> transposed(args.in.begin() + 2, args.in.end());
  for (KernelOperand& matrix : transposed) std::swap(matrix.row_stride, matrix.col_stride);
  return distance_gradient_by_product({args.in[1], args.in[0], kappa, {}}, transposed, out);
}

// The distances of all pairs, or with the gradient by them as third operand the gradient by y.
void lorentz_dist_matrix(const KernelArgs& args) {
  if (lorentz_pairs_by_product(args)) return;
  const bool has_g = args.in.size() > 2;
  const bool is_swapped = !has_g && args.in[1].rows < args.in[0].rows;  // y's rows fill the lanes
  const KernelOperand& x = args.in[is_swapped ? 1 : 0];
  const KernelOperand& y = args.in[is_swapped ? 0 : 1];
  const KernelOperand& matrix = has_g ? args.in[2] : args.out[0];
  const LorentzPairs job{.kappa = args.scalars[0],
                         .x = data<const float>(x),
                         .y = data<const float>(y),
                         .x_rows = x.rows,
                         .cols = x.cols,
                         .x_step = is_swapped ? matrix.col_stride : matrix.row_stride,
                         .y_step = is_swapped ? matrix.row_stride : matrix.col_stride,
                         .g = has_g ? data<const float>(matrix) : nullptr,
                         .out = data<float>(args.out[0])};
  const std::int64_t grain = std::max<std::int64_t>(16, 131072 / (x.rows * (x.cols + 32)));
  parallel_for(y.rows, grain, [&](std::int64_t begin, std::int64_t end) {
    lorentz_table().pairs(job, begin, end);
  });
}

}  // namespace

void ball_to_lorentz_grad(const KernelArgs& args) {
  const auto call = read_call<BallGradCall>(args);
  run_lorentz(kFromPoincare, call.ball, args, call.wanted);
}

void register_lorentz(KernelTable& table) {
  set_kernel(table, OpId::ball_to_lorentz, ball_to_lorentz);
  set_kernel(table, OpId::lorentz_rows, lorentz_rows);
  set_kernel(table, OpId::lorentz_rows_grad, lorentz_rows_grad);
  set_kernel(table, OpId::lorentz_dist_matrix, lorentz_dist_matrix);
}

}  // namespace spiraltorch::cpu
