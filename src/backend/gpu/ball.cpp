#include "backend/gpu/ball.hpp"

#include <algorithm>
#include <bit>
#include <cmath>

#include "backend/gpu/kernels.hpp"
#include "backend/gpu/point_sets.hpp"
#include "backend/gpu/wgsl.hpp"

namespace spiraltorch::gpu {
namespace {

const Shader kForward{"ball",
                      {wgsl::pair, wgsl::pair_math, wgsl::ball_number, wgsl::ball_coefficients,
                       wgsl::lorentz_coefficients, wgsl::ball_rows, wgsl::ball_lanes,
                       wgsl::ball_forward, wgsl::ball_main}};
const Shader kAllPairs{"ball_all_pairs",
                       {wgsl::pair, wgsl::pair_math, wgsl::ball_number, wgsl::ball_coefficients,
                        wgsl::lorentz_coefficients, wgsl::ball_rows, wgsl::ball_lanes,
                        wgsl::ball_forward, wgsl::ball_all_pairs}};

bool gives_number(BallOp op) {
  return op == BallOp::dist || op == BallOp::squared_dist || op == BallOp::conformal_factor;
}

// Returns whether the operands are float32 rows without a time coordinate, combined row by row.
bool has_plain_rows(BallOp op, const BallParams& p) {
  const auto is_plain = [&](std::int64_t stride) { return stride == 0 || stride == p.cols; };
  const bool results = gives_number(op) || (!p.wide_out && is_plain(p.g_stride));
  return op < BallOp::lorentz && op != BallOp::to_lorentz && !p.wide_rows &&
         p.b_modulus >= p.rows && p.a_divisor == 1 && results && is_plain(p.a_stride) &&
         is_plain(p.b_stride) && is_plain(p.v_stride);
}

}  // namespace

BallLayout ball_layout(const Device& device, BallOp op, const BallParams& params,
                       std::int64_t threads) {
  constexpr std::int64_t kWarp = 32;
  constexpr std::int64_t kLaneEntries = 32;
  const std::int64_t least = device.limits().tiles_from;
  if (least == 0 || params.rows * params.cols < least || params.cols > kWarp * kLaneEntries ||
      !has_plain_rows(op, params)) {
    return {threads, ball_lanes(params.cols)};
  }
  const std::int64_t lanes =
      std::bit_ceil(static_cast<std::uint32_t>(ceil_div(params.cols, kLaneEntries)));
  // The tiles of four operands must fit in 48 KiB of shared memory.
  const std::int64_t warps = params.cols <= lanes * 16 ? 4 : 2;
  return {warps * kWarp, lanes, true};
}

Task ball_task(Device& device, const Shader& shader, BallOp op, const BallParams& params,
               const BallLayout& layout) {
  return {device,
          shader,
          {{"WG", layout.threads},
           {"LANES", layout.lanes},
           {"OP", static_cast<std::int64_t>(op)},
           {"WIDE", params.wide_rows ? 1 : 0},
           {"GRADIENT", params.is_gradient ? 1 : 0},
           {"TILED", layout.is_tiled ? params.cols : 0},
           doubles_on(device)}};
}

void run_ball(BallOp op, const BallRows& operands, const KernelArgs& args, BallParams params) {
  constexpr std::int64_t kWorkgroup = 256;
  Device& device = device_of(args);
  params.wide_out = args.out[0].type == ElementType::f64;
  const BallLayout layout = ball_layout(device, op, params, kWorkgroup);
  params.groups = ceil_div(params.rows, layout.rows());
  Task task = ball_task(device, kForward, op, params, layout);
  bind_rows(task, operands);
  task.bind(args.out[0]);
  params.add_to(task);
  task.run(static_cast<std::uint64_t>(params.groups));
}

namespace {

void run(BallOp op, const BallRows& operands, const KernelArgs& args) {
  BallParams params(op, operands, read_call<BallSpace>(args));
  params.rows = args.out[0].rows;
  run_ball(op, operands, args, params);
}

template <BallOp op>
void unary(const KernelArgs& args) {
  run(op, {.a = &args.in[0]}, args);
}

template <BallOp op>
void with_point(const KernelArgs& args) {
  run(op, {.a = &args.in[0], .b = &args.in[1]}, args);
}

template <BallOp op>
void with_vector(const KernelArgs& args) {
  run(op, {.a = &args.in[0], .v = &args.in[1]}, args);
}

void mobius_scalar(const KernelArgs& args) {
  run(BallOp::mobius_scalar, {.a = &args.in[1], .t = &args.in[0]}, args);
}

void gyration(const KernelArgs& args) {
  run(BallOp::gyration, {.a = &args.in[0], .b = &args.in[1], .v = &args.in[2]}, args);
}

void parallel_transport(const KernelArgs& args) {
  run(BallOp::parallel_transport, {.a = &args.in[1], .b = &args.in[0], .v = &args.in[2]}, args);
}

void geodesic(const KernelArgs& args) {
  run(BallOp::geodesic, {.a = &args.in[0], .b = &args.in[1], .t = &args.in[2]}, args);
}

void dist(const KernelArgs& args) {
  const bool squared = read_call<BallDistCall>(args).squared;
  run(squared ? BallOp::squared_dist : BallOp::dist, {.a = &args.in[0], .b = &args.in[1]}, args);
}

void dist_matrix(const KernelArgs& args) {
  const auto ball = read_call<BallSpace>(args);
  if (distances_by_product(args, {ball.kappa, ball.rim})) return;
  const BallRows operands{.a = &args.in[0], .b = &args.in[1]};
  BallParams params(BallOp::dist, operands, ball);
  params.rows = args.out[0].size();
  params.a_divisor = params.b_modulus = args.out[0].cols;
  params.a_stride = params.b_stride = params.cols;
  constexpr BallLayout kTile{.threads = 128, .lanes = 4};
  constexpr std::int64_t kLongest = 2048;  // most columns that one thread sums
  const KernelOperand& out = args.out[0];
  // Use the row-wise kernel if tiles would be half empty, or if there are few pairs of long rows.
  if (2 * std::min(out.rows, out.cols) < kTile.rows() ||
      params.cols > std::min(kLongest, params.rows / 64)) {
    return run_ball(BallOp::dist, operands, args, params);
  }
  params.wide_out = out.type == ElementType::f64;
  params.groups = ceil_div(out.rows, kTile.rows()) * ceil_div(out.cols, kTile.rows());
  Task task = ball_task(device_of(args), kAllPairs, BallOp::dist, params, kTile);
  bind_rows(task, operands);
  params.add_to(task.bind(out));
  task.run(static_cast<std::uint64_t>(params.groups));
}

void sgd_step(const KernelArgs& args) {
  const BallRows operands{.a = &args.in[0], .v = &args.in[1]};
  const auto call = read_call<BallSgdStepCall>(args);
  BallParams params(BallOp::sgd_step, operands, call.ball, call.rate);
  params.rows = args.out[0].rows;
  run_ball(BallOp::sgd_step, operands, args, params);
}

std::int64_t stride_of(const KernelOperand* x) { return x == nullptr ? 0 : x->row_stride; }

}  // namespace

BallParams::BallParams(BallOp op, const BallRows& operands, const BallSpace& ball,
                       double learning_rate)
    : cols(operands.a->cols),
      a_stride(operands.a->row_stride),
      b_stride(stride_of(operands.b)),
      v_stride(stride_of(operands.v)),
      t_stride(stride_of(operands.t)),
      wide_rows(operands.a->type == ElementType::f64),
      rim(ball.rim) {
  shift = static_cast<int>(std::floor(std::log2(ball.kappa) / 2.0));
  kappa = std::ldexp(ball.kappa, -2 * shift);
  v_shift = shift;
  if (op == BallOp::sgd_step) {  // move the learning rate's exponent into the gradient's scale
    int power = 0;
    rate = std::frexp(learning_rate, &power);
    v_shift += power;
  }
  if (op == BallOp::dist || op == BallOp::to_lorentz) {
    number = 1.0 / std::sqrt(kappa);
    number_shift = -shift;
  } else if (op == BallOp::squared_dist) {
    number = 1.0 / kappa;
    number_shift = -2 * shift;
  }
}

void BallParams::add_to(Task& task) const {
  task.u(rows).u(cols).u(groups).u(a_divisor).u(b_modulus);
  task.u(a_stride).u(b_stride).u(v_stride).u(t_stride).u(g_stride);
  task.u(wanted).u(wide_out ? 1 : 0).i(shift).i(v_shift).i(number_shift);
  task.pair(kappa);
  task.pair(rate);
  task.pair(number);
  task.u(blocks).u(block_rows).u(first).u(0);
  task.pair(rim);
  task.pair(ball_edge(rim));
}

void bind_rows(Task& task, const BallRows& rows) {
  for (const KernelOperand* x : {rows.a, rows.b, rows.v, rows.t}) {
    task.bind(x == nullptr ? *rows.a : *x);
  }
}

void register_ball(KernelTable& table) {
  set_kernel(table, OpId::ball_project, unary<BallOp::project>);
  set_kernel(table, OpId::ball_import, unary<BallOp::import>);
  set_kernel(table, OpId::ball_expmap0, unary<BallOp::expmap0>);
  set_kernel(table, OpId::ball_logmap0, unary<BallOp::logmap0>);
  set_kernel(table, OpId::ball_mobius_add, with_point<BallOp::mobius_add>);
  set_kernel(table, OpId::ball_mobius_scalar, mobius_scalar);
  set_kernel(table, OpId::ball_expmap, with_vector<BallOp::expmap>);
  set_kernel(table, OpId::ball_logmap, with_point<BallOp::logmap>);
  set_kernel(table, OpId::ball_gyration, gyration);
  set_kernel(table, OpId::ball_parallel_transport, parallel_transport);
  set_kernel(table, OpId::ball_dist, dist);
  set_kernel(table, OpId::ball_dist_matrix, dist_matrix);
  set_kernel(table, OpId::ball_conformal_factor, unary<BallOp::conformal_factor>);
  set_kernel(table, OpId::ball_egrad2rgrad, with_vector<BallOp::egrad2rgrad>);
  set_kernel(table, OpId::ball_geodesic, geodesic);
  set_kernel(table, OpId::ball_to_lorentz, unary<BallOp::to_lorentz>);
  set_kernel(table, OpId::ball_sgd_step, sgd_step);
}

}  // namespace spiraltorch::gpu
