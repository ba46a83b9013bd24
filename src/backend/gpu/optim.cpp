#include "runtime/calls/optim.hpp"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <memory>

#include "backend/gpu/ball.hpp"
#include "backend/gpu/kernels.hpp"
#include "backend/gpu/task.hpp"
#include "backend/gpu/wgsl.hpp"

// Optimiser steps and the norm of gradients.
namespace spiraltorch::gpu {
namespace {

const Shader kFlat{"optim_flat", {wgsl::optim_params, wgsl::optim_flat}};
const Shader kBall{
    "optim_ball",
    {wgsl::pair, wgsl::pair_math, wgsl::optim_params, wgsl::optim_rows, wgsl::optim_ball}};
const Shader kNorms{
    "optim_norms",
    {wgsl::pair, wgsl::pair_math, wgsl::optim_params, wgsl::optim_rows, wgsl::optim_norms}};

constexpr std::int64_t kFlatThreads = 256;
constexpr std::int64_t kFlatEach = 4;  // elements of a thread
constexpr std::int64_t kRowThreads = 128;

struct Step : BallOptimStepCall {
  const KernelArgs& args;

  Step(const KernelArgs& a, bool on_ball)
      : BallOptimStepCall(read_optim_step(a, on_ball)), args(a) {
    if (!decoupled) return;
    decoupled = decay != 0.0 && rate != 0.0;
    if (!decoupled) decay = 0.0;
  }
  // Bits in the order of wgsl/optim_params.wgsl.
  [[nodiscard]] std::int64_t flags() const {
    const bool bits[] = {
        adam, nesterov, decoupled, lazy, listed, args.out.size() > 1, args.out.size() > 3};
    std::int64_t out = 0;
    for (std::size_t k = 0; k < std::size(bits); ++k) out |= std::int64_t{bits[k]} << k;
    return out;
  }
};

Task task_on_ball(Device& device, const Shader& shader, std::int64_t lanes, std::int64_t flags) {
  return {device,
          shader,
          {{"WG", kRowThreads}, {"LANES", lanes}, {"FLAGS", flags}, doubles_on(device)}};
}

// κ in [1, 4), and the power of two that points are scaled by for it; the rim.
void add_space(Task& task, const BallSpace& ball) {
  const int shift = static_cast<int>(std::floor(std::log2(ball.kappa) / 2.0));
  task.i(shift);
  task.pair(std::ldexp(ball.kappa, -2 * shift));
  task.pair(ball.rim);
  task.pair(ball_edge(ball.rim) * ball_edge(ball.rim));
}

// Binds everything, the weights in the place of what is not there, and runs.
void run(const Step& step, Task& task, std::int64_t groups) {
  const KernelArgs& args = step.args;
  const KernelOperand& w = args.out[0];
  task.bind(args.in[0]).bind(step.listed ? args.in[1] : w).bind(w);
  for (std::size_t k = 1; k < 4; ++k) task.bind(k < args.out.size() ? args.out[k] : w);
  task.u(args.in[0].rows).u(args.in[0].cols).u(groups).u(0);
  add_space(task, step.ball);
  task.f(step.rate).f(step.decay).f(step.beta1).f(step.adam ? 1.0 - step.beta1 : 1.0);
  task.f(step.beta2).f(1.0 - step.beta2).f(step.narrow_eps());
  task.f(1.0 / step.correction1).f(1.0 / step.correction2);
  task.pair(1.0 - step.rate * step.decay);
  task.run_in_list(static_cast<std::uint64_t>(groups));
}

void flat_step(const KernelArgs& args) {
  const Step step(args, false);
  const std::int64_t lanes = step.lazy ? row_lanes(args.in[0].cols) : 1;
  Task task(device_of(args), kFlat,
            {{"WG", kFlatThreads}, {"EACH", kFlatEach}, {"LANES", lanes}, {"FLAGS", step.flags()}});
  const std::int64_t groups = step.lazy ? ceil_div(args.in[0].rows, kFlatThreads / lanes)
                                        : ceil_div(args.in[0].size(), kFlatThreads * kFlatEach);
  run(step, task, groups);
}

void ball_step(const KernelArgs& args) {
  const Step step(args, true);
  // With doubles the stores of short rows take longest, and two threads need half as many.
  const std::int64_t fewest = device_of(args).limits().doubles ? 2 : 1;
  const std::int64_t lanes = std::max(fewest, ball_lanes(args.in[0].cols));
  Task task = task_on_ball(device_of(args), kBall, lanes, step.flags());
  run(step, task, ceil_div(args.in[0].rows, kRowThreads / lanes));
}

// |g|/λ of each row.
void row_norms(const KernelArgs& args, const BallSpace& ball, const KernelOperand& out) {
  const KernelOperand& x = args.in[1];
  const std::int64_t lanes = ball_lanes(x.cols);
  const std::int64_t groups = ceil_div(x.rows, kRowThreads / lanes);
  Task task = task_on_ball(device_of(args), kNorms, lanes, 0);
  task.bind(args.in[0]).bind(x).bind(x).bind(x).bind(out).bind(x);
  task.u(x.rows).u(x.cols).u(groups).u(0);
  add_space(task, ball);
  for (int i = 0; i < 11; ++i) task.f(0.0);  // the rule's settings
  task.run(static_cast<std::uint64_t>(groups));
}

void squares(const KernelArgs& args) {
  const auto call = read_call<OptimSquaresCall>(args);
  const DeviceId device = args.out[0].buffer->device();
  const auto sum = Buffer::allocate(device, sizeof(double));
  const KernelOperand result = operand(*sum, {1, 1}, ElementType::f64);
  KernelOperand terms = args.in[0];
  std::shared_ptr<Buffer> norms;
  if (args.in.size() > 1) {
    norms = Buffer::allocate(device, static_cast<std::size_t>(args.in[0].rows) * sizeof(float));
    terms = operand(*norms, {args.in[0].rows, 1});
    row_norms(args, call.ball, terms);
  }
  launch(OpId::squared_norm, {.in = {&terms, 1}, .out = {&result, 1}, .scalars = {}, .ints = {}});
  copy_block(device_of(args), block_of(result), 0, block_of(args.out[0]),
             static_cast<std::uint64_t>(call.slot) * sizeof(double), sizeof(double));
}

}  // namespace

void register_optim(KernelTable& table) {
  set_kernel(table, OpId::optim_step, flat_step);
  set_kernel(table, OpId::ball_optim_step, ball_step);
  set_kernel(table, OpId::optim_squares, squares);
}

}  // namespace spiraltorch::gpu
