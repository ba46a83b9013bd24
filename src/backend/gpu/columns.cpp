// The passes of the default step over the columns of a batch and of a layer's weights.
#include <utility>

#include "backend/gpu/kernels.hpp"
#include "backend/gpu/parts.hpp"
#include "backend/gpu/wgsl.hpp"
#include "runtime/column_kernels.hpp"

namespace spiraltorch::gpu {
namespace {

constexpr std::int64_t kColumnThreads = 256;

bool columns_take(const KernelOperand& x) {
  return x.size() > 0 && fits_whole(Device::get(x.buffer->device(), "apply"), x);
}

void run_columns(ColumnPass pass, const ColumnKernels::Operands& operands,
                 std::array<double, 2> numbers) {
  static const Shader of_batches{
      "column_statistics", {wgsl::bits, wgsl::math, wgsl::column_blocks, wgsl::column_statistics}};
  static const Shader of_layers{
      "standard_layer", {wgsl::bits, wgsl::math, wgsl::column_blocks, wgsl::standard_layer}};

  const KernelOperand& first = operands.front();
  const bool is_of_layer = pass >= ColumnPass::measure;
  Task task(
      Device::get(first.buffer->device(), "apply"), is_of_layer ? of_layers : of_batches,
      {{"WG", kColumnThreads}, {"ACROSS", kColumnsOfBlock}, {"PASS", std::to_underlying(pass)}});
  std::uint32_t present = 0;
  for (std::size_t i = 0; i < (is_of_layer ? operands.size() : 3); ++i) {
    const bool is_present = operands[i].buffer != nullptr;
    task.bind(is_present ? operands[i] : first);
    present |= (is_present ? 1U : 0U) << i;
  }

  const std::int64_t blocks = ceil_div(first.cols, kColumnsOfBlock);
  task.u(first.rows).u(first.cols).u(blocks).u(present).f(numbers[0]).f(numbers[1]);
  task.run(static_cast<std::uint64_t>(blocks));
}

}  // namespace

void offer_columns(DeviceType type) { offer_of<ColumnKernels>(type) = {columns_take, run_columns}; }

}  // namespace spiraltorch::gpu
