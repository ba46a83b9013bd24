#include <algorithm>
#include <cmath>

#include "backend/gpu/ball.hpp"
#include "backend/gpu/kernels.hpp"
#include "backend/gpu/point_sets.hpp"
#include "backend/gpu/wgsl.hpp"
#include "runtime/calls/ball_sums.hpp"

// The gradient of the distances of all pairs of the ball. Small sets are summed pair by pair.
namespace spiraltorch::gpu {
namespace {

// Numbers behind the columns of a row of sums: see wgsl/ball_sum.wgsl.
constexpr std::int64_t kSumNumbers = 3;

const Shader kSum{"ball_sum",
                  {wgsl::pair, wgsl::pair_math, wgsl::ball_number, wgsl::ball_coefficients,
                   wgsl::lorentz_coefficients, wgsl::ball_rows, wgsl::ball_lanes, wgsl::ball_sum}};
const Shader kFinish{"ball_sum_finish", {wgsl::pair, wgsl::ball_sum_finish}};
const Shader kPairs{"ball_pairs_finish", {wgsl::pair, wgsl::ball_pairs_finish}};

// A dispatch of wgsl/ball_sum.wgsl, its blocks added up: `outer` rows of cols pairs and kSumNumbers
// more. Operand t holds weights: of pair (i, j) at i·v_stride + j·t_stride.
void run_ball_sum(Device& device, const BallRows& rows, BallParams params, std::int64_t outer,
                  const Scratch& sums) {
  const BallLayout layout = ball_lanes(params.cols) == 1 ? BallLayout{128, 1} : BallLayout{256, 8};
  // Each sum's rows are divided into blocks, which are multiples of a workgroup's rows.
  const std::int64_t chunks = ceil_div(params.rows, layout.rows());
  const std::int64_t wanted = std::clamp<std::int64_t>(512 / outer, 1, chunks);
  params.block_rows = ceil_div(chunks, wanted) * layout.rows();
  params.blocks = ceil_div(params.rows, params.block_rows);
  const std::int64_t width = params.cols + kSumNumbers;
  const Scratch partial(device, static_cast<std::uint64_t>(outer * params.blocks * width * 8));
  params.groups = outer * params.blocks;
  Task task = ball_task(device, kSum, BallOp::dist, params, layout);
  bind_rows(task, rows);
  params.add_to(task.bind(partial));
  task.run(static_cast<std::uint64_t>(params.groups));

  constexpr std::int64_t kWorkgroup = 64;
  Task finish(device, kFinish, {{"WG", kWorkgroup}});
  finish.bind(partial).bind(sums).u(outer * width).u(width).u(params.blocks).u(0);
  finish.run(static_cast<std::uint64_t>(ceil_div(outer * width, kWorkgroup)));
}

// Rows [0, x.rows) of one slice of the distances' gradient.
void dist_slice(Device& device, const KernelArgs& args, std::int64_t begin, std::int64_t rows) {
  const KernelOperand& x = args.in[0];
  const KernelOperand& y = args.in[1];
  const KernelOperand& g = args.in[2];
  const BallRows operands{.a = &x, .b = &y, .t = &g};
  BallParams params(BallOp::dist, operands, read_call<BallSpace>(args));
  params.rows = y.rows;
  params.first = begin;
  params.v_stride = g.row_stride;
  params.t_stride = g.col_stride;
  const std::int64_t width = x.cols + kSumNumbers;
  const Scratch sums(device, static_cast<std::uint64_t>(rows * width * 8));
  run_ball_sum(device, operands, params, rows, sums);
  constexpr std::int64_t kWorkgroup = 64;
  Task task(device, kPairs, {{"WG", kWorkgroup}});
  task.bind(x).bind(sums).bind(args.out[0]).u(rows).u(x.cols).u(begin).i(params.shift);
  task.pair(std::sqrt(params.kappa)).u(0);
  task.run(static_cast<std::uint64_t>((rows * x.cols + kWorkgroup - 1) / kWorkgroup));
}

void dist_matrix_grad(const KernelArgs& args) {
  if (multiplies_pairs(args.in[0], args.in[1])) {
    const auto ball = read_call<BallSpace>(args);
    return distance_gradient_by_product(args.in[0], args.in[1], args.in[2], args.out[0],
                                        {ball.kappa, ball.rim});
  }
  constexpr std::int64_t kSlice = 16384;  // rows whose sums stand in memory at once
  const std::int64_t all = args.in[0].rows;
  for (std::int64_t begin = 0; begin < all; begin += kSlice) {
    dist_slice(device_of(args), args, begin, std::min(kSlice, all - begin));
  }
}

}  // namespace

void register_ball_grad_sums(KernelTable& table) {
  set_kernel(table, OpId::ball_dist_matrix_grad, dist_matrix_grad);
}

}  // namespace spiraltorch::gpu
