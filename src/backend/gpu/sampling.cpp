// Launches the shaders for cumulative sums, and for sampling from them.
#include "backend/gpu/kernels.hpp"
#include "backend/gpu/task.hpp"
#include "backend/gpu/wgsl.hpp"

namespace spiraltorch::gpu {
namespace {

constexpr std::int64_t kSamplingThreads = 256;
constexpr std::int64_t kShortRow = 64;  // longest row that a single thread sums

const Shader kCumsum{"cumsum", {wgsl::bits, wgsl::sums, wgsl::cumsum}};
const Shader kInverseCdf{"inverse_cdf", {wgsl::bits, wgsl::inverse_cdf}};

void running_sums(const KernelArgs& args) {
  const KernelOperand& x = args.in[0];
  const std::int64_t team = x.cols <= kShortRow ? 1 : kSamplingThreads;
  const std::int64_t blocks = ceil_div(x.rows, kSamplingThreads / team);
  Task task(device_of(args), kCumsum, {{"WG", kSamplingThreads}, {"TEAM", team}});
  task.bind(x).bind(args.out[0]).u(x.rows).u(x.cols).u(args.ints[0]).u(blocks).u(0);
  task.run(static_cast<std::uint64_t>(blocks));
}

void inverse_cdf(const KernelArgs& args) {
  const KernelOperand& out = args.out[0];
  const std::int64_t blocks = ceil_div(out.size(), kSamplingThreads);
  Task task(device_of(args), kInverseCdf, {{"WG", kSamplingThreads}});
  task.bind(args.in[0]).bind(args.in[1]).bind(args.in.back()).bind(out);
  task.u(out.size()).u(args.in[0].cols).u(out.cols).u(args.in.size() > 2).u(blocks);
  task.f(args.scalars[0]).run(static_cast<std::uint64_t>(blocks));
}

}  // namespace

void register_sampling(KernelTable& table) {
  set_kernel(table, OpId::cumsum, running_sums);
  set_kernel(table, OpId::inverse_cdf, inverse_cdf);
}

}  // namespace spiraltorch::gpu
