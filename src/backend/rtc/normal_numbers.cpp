// Normal random numbers. They have the CPU's bits only in double precision, which WGSL lacks.
#include "backend/gpu/task.hpp"
#include "backend/rtc/native.hpp"
#include "backend/rtc/own_kernels.hpp"
#include "runtime/calls/random.hpp"

namespace spiraltorch::rtc {
namespace {

const gpu::Shader kNormalNumbers{"philox_normal", {native::normal_numbers}, true};

void philox_normal(const KernelArgs& args) {
  constexpr std::int64_t kGroupThreads = 256;
  const auto call = read_call<PhiloxNormalCall>(args);
  const std::int64_t count = args.out[0].size();
  gpu::Task task(gpu::device_of(args), kNormalNumbers, {{"WG", kGroupThreads}});
  task.bind(args.out[0]).u(count);
  task.u(call.seed).u(call.seed >> 32U).u(call.block).u(call.block >> 32U);
  task.run(static_cast<std::uint64_t>(gpu::ceil_div(count, 4 * kGroupThreads)));
}

}  // namespace

void register_normal_numbers(KernelTable& table) {
  gpu::set_kernel(table, OpId::philox_normal, philox_normal);
}

}  // namespace spiraltorch::rtc
