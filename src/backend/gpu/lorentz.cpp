// Launches the hyperboloid's shaders.
#include "runtime/calls/lorentz.hpp"

#include <array>
#include <cmath>

#include "backend/gpu/ball.hpp"
#include "backend/gpu/kernels.hpp"
#include "backend/gpu/point_sets.hpp"
#include "backend/gpu/task.hpp"
#include "backend/gpu/wgsl.hpp"
#include "runtime/calls/ball_sums.hpp"
#include "spiraltorch/runtime/kernel.hpp"

namespace spiraltorch::gpu {
namespace {

// Operations on two rows of the hyperboloid (wgsl/lorentz_plane.wgsl), with the operands in order.

const Shader kValue{
    "lorentz",
    {wgsl::pair, wgsl::pair_math, wgsl::lorentz_margin, wgsl::lorentz_plane,
     wgsl::lorentz_plane_rows, wgsl::lorentz_plane_value, wgsl::lorentz_plane_main}};
const Shader kGradient{"lorentz_grad",
                       {wgsl::pair, wgsl::pair_math, wgsl::lorentz_margin, wgsl::lorentz_plane,
                        wgsl::lorentz_plane_grad, wgsl::lorentz_plane_rows,
                        wgsl::lorentz_plane_pull, wgsl::lorentz_plane_main}};

// The Params of wgsl/lorentz_plane_rows.wgsl.
struct Params {
  std::int64_t rows;
  std::int64_t cols;
  std::int64_t x_divisor = 1;
  std::int64_t other_modulus = 0xFFFFFFFF;
  std::array<std::int64_t, 4> strides{};
  std::int64_t wanted = 0;
};

// Gives a workgroup as many rows as fit in 16 KiB of workgroup memory. One thread evaluates each
// row's formula.
BallLayout layout_of(std::int64_t cols) {
  const std::int64_t lanes = ball_lanes(cols);
  return {lanes == 1 ? 64 : 128, lanes};
}

// Dispatches a task whose operands are bound.
void dispatch(Task& task, const Params& p, double kappa) {
  const auto groups = ceil_div(p.rows, layout_of(p.cols).rows());
  const double root = std::sqrt(kappa);
  const int shift = std::ilogb(root);
  task.u(p.rows).u(p.cols).u(groups).u(p.x_divisor).u(p.other_modulus);
  for (const std::int64_t stride : p.strides) task.u(stride);
  task.u(p.wanted).i(shift).pair(std::ldexp(root, -shift)).u(0);
  task.run(static_cast<std::uint64_t>(groups));
}

Task plane_task(const LorentzInfo& info, const KernelArgs& args, const Params& p,
                bool is_gradient) {
  const BallLayout layout = layout_of(p.cols);
  return {device_of(args),
          is_gradient ? kGradient : kValue,
          {{"WG", layout.threads},
           {"LANES", layout.lanes},
           {"OP", static_cast<std::int64_t>(info.op)},
           {"GRADIENT", is_gradient},
           doubles_on(device_of(args))}};
}

void run(const LorentzInfo& info, const KernelArgs& args, const Params& p) {
  Task task = plane_task(info, args, p, false);
  for (std::size_t k = 0; k < 3; ++k) task.bind(args.in[k < args.in.size() ? k : 0]);
  task.bind(args.out[0]);
  dispatch(task, p, read_call<LorentzRowsCall>(args).kappa);
}

Params params_of(const LorentzInfo& info, const KernelArgs& args, std::int64_t rows) {
  Params p{.rows = rows, .cols = args.in[0].cols - 1};
  for (std::size_t k = 0; k < info.roles.size(); ++k) p.strides[k] = args.in[k].row_stride;
  return p;
}

// Computes the gradients with respect to the operands whose bit is set in `wanted`.
void run_lorentz_plane_gradient(const LorentzInfo& info, const KernelArgs& args,
                                std::int64_t wanted) {
  const KernelOperand& g = args.in[info.roles.size()];
  Params p = params_of(info, args, g.rows);
  p.strides[3] = g.row_stride;
  p.wanted = wanted;
  Task task = plane_task(info, args, p, true);
  for (std::size_t k = 0; k < 3; ++k) task.bind(args.in[k < info.roles.size() ? k : 0]);
  task.bind(g);
  std::size_t next = 0;
  for (std::size_t k = 0; k < 3; ++k) task.bind((wanted >> k & 1) != 0 ? args.out[next++] : g);
  dispatch(task, p, read_call<LorentzRowsCall>(args).kappa);
}

// Computes the distances of all pairs or, given the gradients of the distances, the gradient with
// respect to the second set. For small sets it writes each pair's term of that gradient.
void run_lorentz_dist_matrix(const KernelArgs& args) {
  const KernelOperand& x = args.in[0];
  const KernelOperand& y = args.in[1];
  const PointSpace space{read_call<LorentzRowsCall>(args).kappa};
  if (args.in.size() == 2 && distances_by_product(args, space)) return;
  if (args.in.size() > 2 && args.out[0].cols == y.cols && multiplies_pairs(x, y)) {
    return distance_gradient_by_product(y, x, transposed_view(args.in[2]), args.out[0], space);
  }

  const LorentzInfo& info = lorentz_info(LorentzOp::dist);
  Params p = params_of(info, args, x.rows * y.rows);
  p.x_divisor = p.other_modulus = y.rows;
  p.strides = {x.cols, y.cols};
  if (args.in.size() == 2) {
    return run(info, args, p);
  }

  const KernelOperand& g = args.in[2];
  p.strides[3] = 1;
  p.wanted = 2;
  Task task = plane_task(info, args, p, true);
  task.bind(x).bind(y).bind(x).bind(g).bind(g).bind(args.out[0]).bind(g);
  dispatch(task, p, read_call<LorentzRowsCall>(args).kappa);
}

// Operations on one row of the hyperboloid, or on a vector of the ball. They use the ball's kernels
// with other coefficients (wgsl/lorentz_coefficients.wgsl).

BallOp code_of(LorentzOp op) {
  return static_cast<BallOp>(static_cast<int>(BallOp::lorentz) + static_cast<int>(op));
}

// Returns an operation of the ball whose scalar result has the same unit as the result of `op`.
BallOp unit_of(LorentzOp op) {
  return op == LorentzOp::conformal_factor ? BallOp::conformal_factor : BallOp::dist;
}

template <class Rows>
void set_slot(Rows& rows, char role, const KernelOperand& x) {
  (role == 'a' ? rows.a : rows.v) = &x;
}

BallRows rows_of(const LorentzInfo& info, const KernelArgs& args) {
  BallRows rows;
  for (std::size_t k = 0; k < info.roles.size(); ++k) set_slot(rows, info.roles[k], args.in[k]);
  return rows;
}

BallParams params_of(const LorentzInfo& info, const BallRows& rows, double kappa) {
  BallParams params(unit_of(info.op), rows, {kappa});
  params.cols = lorentz_space(info, params.cols);
  return params;
}

void lorentz_rows(const KernelArgs& args) {
  const auto call = read_call<LorentzRowsCall>(args);
  const LorentzInfo& info = lorentz_info(call.op);
  if (lorentz_has_plane(info)) return run(info, args, params_of(info, args, args.out[0].rows));
  const BallRows rows = rows_of(info, args);
  BallParams params = params_of(info, rows, call.kappa);
  params.rows = args.out[0].rows;
  run_ball(code_of(info.op), rows, args, params);
}

void lorentz_rows_grad(const KernelArgs& args) {
  const auto call = read_call<LorentzRowsGradCall>(args);
  const LorentzInfo& info = lorentz_info(call.op);
  if (lorentz_has_plane(info)) return run_lorentz_plane_gradient(info, args, call.wanted);
  const BallRows rows = rows_of(info, args);
  BallGradients gradients{.g = &args.in[info.roles.size()]};
  for (std::size_t k = 0, next = 0; k < info.roles.size(); ++k) {
    if ((call.wanted >> k & 1) != 0) set_slot(gradients, info.roles[k], args.out[next++]);
  }
  run_ball_gradient(device_of(args), code_of(info.op), rows, gradients,
                    params_of(info, rows, call.kappa));
}

}  // namespace

void register_lorentz(KernelTable& table) {
  set_kernel(table, OpId::lorentz_rows, lorentz_rows);
  set_kernel(table, OpId::lorentz_rows_grad, lorentz_rows_grad);
  set_kernel(table, OpId::lorentz_dist_matrix, run_lorentz_dist_matrix);
}

}  // namespace spiraltorch::gpu
