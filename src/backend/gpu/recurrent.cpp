// One step of a GRU or an LSTM, for all sequences that still have a token.
#include "runtime/calls/recurrent.hpp"

#include "backend/gpu/kernels.hpp"
#include "backend/gpu/task.hpp"
#include "backend/gpu/wgsl.hpp"

namespace spiraltorch::gpu {
namespace {

constexpr std::int64_t kCellThreads = 128;

// NOLINTBEGIN(bugprone-throwing-static-initialization): only a lack of memory at the start throws
const Shader kCell{"recurrent_cell", {wgsl::bits, wgsl::math, wgsl::recurrent_cell}};
const Shader kCellGrad{"recurrent_cell_grad", {wgsl::recurrent_cell_grad}};
// NOLINTEND(bugprone-throwing-static-initialization)

// The last output takes the place of those that a call lacks. A negative shift wraps around.
void run_cells(const KernelArgs& args, const Shader& shader, std::size_t outputs,
               std::int64_t sequences) {
  const auto call = read_call<CellCall>(args);
  const std::int64_t width = args.out[0].cols;
  Task task(device_of(args), shader, {{"WG", kCellThreads}, {"STATES", call.states()}});
  for (const KernelOperand& operand : args.in) task.bind(operand);
  for (std::size_t i = 0; i < outputs; ++i) {
    task.bind(i < args.out.size() ? args.out[i] : args.out.back());
  }
  task.u(sequences * width).u(width).u(args.in[2].cols).i(call.shift);
  if (&shader == &kCell) task.u(args.out.size() > 1);
  task.run(static_cast<std::uint64_t>(ceil_div(sequences * width, kCellThreads)));
}

void recurrent_cell(const KernelArgs& args) { run_cells(args, kCell, 3, args.in[1].rows); }
void recurrent_cell_grad(const KernelArgs& args) {
  run_cells(args, kCellGrad, 4, args.out[1].rows);
}

}  // namespace

void register_recurrent(KernelTable& table) {
  set_kernel(table, OpId::recurrent_cell, recurrent_cell);
  set_kernel(table, OpId::recurrent_cell_grad, recurrent_cell_grad);
}

}  // namespace spiraltorch::gpu
