// What metrics need of a batch: a record of each row of class scores, and sums of each column of
// numbers.
#include "runtime/calls/metrics.hpp"

#include <algorithm>
#include <bit>

#include "backend/gpu/kernels.hpp"
#include "backend/gpu/task.hpp"
#include "backend/gpu/wgsl.hpp"

namespace spiraltorch::gpu {
namespace {

constexpr std::int64_t kMetricThreads = 128;

const Shader kScoredRows{"metric_rows",
                         {wgsl::bits, wgsl::math, wgsl::math_hyperbolic, wgsl::pair,
                          wgsl::pair_teams, wgsl::metric_batch, wgsl::metric_rows}};
const Shader kColumnMoments{
    "metric_columns",
    {wgsl::bits, wgsl::pair, wgsl::pair_teams, wgsl::metric_batch, wgsl::metric_columns}};

// Returns a task with the bindings of wgsl/metric_batch.wgsl and the first parameters.
Task metric_task(const Shader& shader, const KernelArgs& args) {
  Task task(device_of(args), shader, {{"WG", kMetricThreads}});
  task.bind(args.in[0]).bind(args.in[1]).bind(args.in.back()).bind(args.out[0]).bind(args.out[1]);
  task.u(args.in[0].rows).u(args.in[0].cols).u(args.in.size() > 2);
  return task;
}

void scored_rows(const KernelArgs& args) {
  const auto call = read_call<ScoredRowsCall>(args);
  const KernelOperand& x = args.in[0];
  const std::int64_t lanes =
      std::bit_floor(static_cast<std::uint32_t>(std::clamp<std::int64_t>(x.cols / 8, 1, 64)));
  Task task = metric_task(kScoredRows, args);
  task.u(args.in[1].cols).u(lanes);
  task.u(call.are_probabilities).u(call.are_log_probabilities).u(call.wants_loss).u(0);
  task.run(static_cast<std::uint64_t>(ceil_div(x.rows * lanes, kMetricThreads)));
}

void column_moments(const KernelArgs& args) {
  const KernelOperand& x = args.in[0];
  const std::int64_t chunks = args.out[1].rows;
  const std::int64_t across =
      std::bit_ceil(static_cast<std::uint32_t>(std::min<std::int64_t>(x.cols, 16)));
  Task task = metric_task(kColumnMoments, args);
  task.u(chunks).u(across).u(read_call<ColumnMomentsCall>(args).wants_spread).u(0);
  task.run(static_cast<std::uint64_t>(chunks * ceil_div(x.cols, across)));
}

}  // namespace

void register_metrics(KernelTable& table) {
  set_kernel(table, OpId::scored_rows, scored_rows);
  set_kernel(table, OpId::column_moments, column_moments);
}

}  // namespace spiraltorch::gpu
