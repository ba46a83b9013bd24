// The gradient norm, which every training step waits for. Summing squares in double needs no
// scaling.
#include <algorithm>

#include "backend/gpu/kernels.hpp"
#include "backend/gpu/task.hpp"
#include "backend/rtc/device.hpp"
#include "backend/rtc/native.hpp"
#include "backend/rtc/own_kernels.hpp"
#include "runtime/calls/optim.hpp"

namespace spiraltorch::rtc {
namespace {

const gpu::Shader kSumSquares{"optim_squares", {native::sum_squares}, true};

void sum_squares(const KernelArgs& args) {
  constexpr std::int64_t kGroup = 256, kOfGroup = 16 * kGroup, kMostParts = 1024;
  const KernelOperand& x = args.in[0];
  Device& device = Device::get(x.buffer->device(), "gradient_norm");
  if (args.in.size() > 1 || x.size() == 0 || !device.uses_native()) {
    return gpu::kernels()[static_cast<std::size_t>(OpId::optim_squares)](args);
  }
  const auto task = [&](std::int64_t of_parts) {
    return gpu::Task(device, kSumSquares, {{"WG", kGroup}, {"OF_PARTS", of_parts}});
  };
  const std::int64_t slot = read_call<OptimSquaresCall>(args).slot;
  const auto count =
      static_cast<std::uint64_t>(std::min(gpu::ceil_div(x.size(), kOfGroup), kMostParts));
  if (count == 1) return task(0).bind(x).bind(args.out[0]).u(x.size()).u(slot).run(1);
  const gpu::Scratch parts(device, count * sizeof(double));
  task(0).bind(x).bind(parts).u(x.size()).u(0).run(count);
  task(1).bind(parts).bind(args.out[0]).u(count).u(slot).run(1);
}

}  // namespace

void register_gradient_norm(KernelTable& table) {
  gpu::set_kernel(table, OpId::optim_squares, sum_squares);
}

}  // namespace spiraltorch::rtc
