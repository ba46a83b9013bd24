#include "runtime/calls/lorentz.hpp"

#include <algorithm>

#include "backend/cpu/cpu.hpp"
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

// A row of one matrix at a time against many of the other: of y, unless those fill no block.
void lorentz_dist_matrix(const KernelArgs& args) {
  const KernelOperand& x = args.in[0];
  const KernelOperand& y = args.in[1];
  const bool by_columns = y.rows < std::min<std::int64_t>(x.rows, 64);
  parallel_for(x.rows, by_columns ? 256 : 1, [&](std::int64_t begin, std::int64_t end) {
    LorentzJob job{.info = lorentz_info(LorentzOp::dist), .kappa = args.scalars[0], .cols = x.cols};
    job.stride[by_columns ? 0 : 1] = x.cols;
    job.spread = by_columns ? y.rows : 1;
    for (std::int64_t k = 0; k < (by_columns ? y.rows : end - begin); ++k) {
      check_interrupt();
      const std::int64_t i = by_columns ? begin : begin + k, j = by_columns ? k : 0;
      job.in = {data<const float>(x) + i * x.cols, data<const float>(y) + j * y.cols};
      job.out = {data<float>(args.out[0]) + i * y.rows + j};
      lorentz_table().run(job, 0, by_columns ? end - begin : y.rows);
    }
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
