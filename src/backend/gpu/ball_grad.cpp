#include <algorithm>
#include <array>

#include "backend/gpu/ball.hpp"
#include "backend/gpu/kernels.hpp"
#include "backend/gpu/wgsl.hpp"

namespace spiraltorch::gpu {
namespace {

const Shader kBackward{"ball_grad",
                       {wgsl::pair, wgsl::pair_math, wgsl::ball_dual, wgsl::ball_coefficients,
                        wgsl::lorentz_coefficients, wgsl::ball_rows, wgsl::ball_lanes,
                        wgsl::ball_backward, wgsl::ball_main}};

// An operation of the ball, and the role (a, b, v or t) of each of its operands.
struct Plan {
  OpId id;
  BallOp op;
  const char* roles;
};

constexpr Plan kPlans[] = {
    {OpId::ball_import, BallOp::import, "a"},
    {OpId::ball_expmap0, BallOp::expmap0, "a"},
    {OpId::ball_logmap0, BallOp::logmap0, "a"},
    {OpId::ball_mobius_add, BallOp::mobius_add, "ab"},
    {OpId::ball_mobius_scalar, BallOp::mobius_scalar, "ta"},
    {OpId::ball_expmap, BallOp::expmap, "av"},
    {OpId::ball_logmap, BallOp::logmap, "ab"},
    {OpId::ball_gyration, BallOp::gyration, "abv"},
    // the target point has role a
    {OpId::ball_parallel_transport, BallOp::parallel_transport, "bav"},
    {OpId::ball_dist, BallOp::dist, "ab"},
    {OpId::ball_conformal_factor, BallOp::conformal_factor, "a"},
    {OpId::ball_egrad2rgrad, BallOp::egrad2rgrad, "av"},
    {OpId::ball_geodesic, BallOp::geodesic, "abt"},
    {OpId::ball_to_lorentz, BallOp::to_lorentz, "a"},
};

Plan plan_of(OpId op, bool squared) {
  if (op == OpId::ball_dist && squared) return {op, BallOp::squared_dist, "ab"};
  const Plan* found = std::ranges::find(kPlans, op, &Plan::id);
  return found != std::end(kPlans) ? *found : Plan{op, BallOp::project, "a"};
}

template <class Roles>
const KernelOperand*& slot(Roles& roles, char role) {
  return role == 'a' ? roles.a : role == 'b' ? roles.b : role == 'v' ? roles.v : roles.t;
}

void ball_grad(const KernelArgs& args) {
  const auto call = read_call<BallGradCall>(args);
  const Plan plan = plan_of(call.op, call.squared);
  const std::size_t operands = args.in.size() - 1;
  BallRows rows;
  BallGradients gradients{.g = &args.in[operands]};
  for (std::size_t k = 0, next = 0; k < operands; ++k) {
    slot(rows, plan.roles[k]) = &args.in[k];
    if ((call.wanted >> k & 1) != 0) slot(gradients, plan.roles[k]) = &args.out[next++];
  }
  run_ball_gradient(device_of(args), plan.op, rows, gradients,
                    BallParams(plan.op, rows, call.ball));
}

}  // namespace

void run_ball_gradient(Device& device, BallOp op, const BallRows& rows,
                       const BallGradients& gradients, BallParams params) {
  constexpr std::int64_t kWorkgroup = 128;
  const KernelOperand& g = *gradients.g;
  params.rows = g.rows;
  params.g_stride = g.row_stride;
  params.is_gradient = true;
  const BallLayout layout = ball_layout(device, op, params, kWorkgroup);
  params.groups = ceil_div(params.rows, layout.rows());
  params.wanted = (gradients.a != nullptr ? 1 : 0) | (gradients.b != nullptr ? 2 : 0) |
                  (gradients.v != nullptr ? 4 : 0) | (gradients.t != nullptr ? 8 : 0);
  Task task = ball_task(device, kBackward, op, params, layout);
  bind_rows(task, rows);
  task.bind(g);
  // The gradient with respect to t uses the first output binding that no row operand needs.
  const KernelOperand* second = rows.b != nullptr ? gradients.b : gradients.t;
  const KernelOperand* third = rows.b != nullptr && rows.v == nullptr ? gradients.t : gradients.v;
  for (const KernelOperand* out : {gradients.a, second, third}) {
    task.bind(out == nullptr ? g : *out);
  }
  params.add_to(task);
  task.run(static_cast<std::uint64_t>(params.groups));
}

void register_ball_grad(KernelTable& table) { set_kernel(table, OpId::ball_grad, ball_grad); }

}  // namespace spiraltorch::gpu
