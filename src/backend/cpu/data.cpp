#include <algorithm>

#include "backend/cpu/cpu.hpp"
#include "backend/cpu/simd/random.hpp"
#include "runtime/calls/random.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::cpu {
namespace {

void fill(const KernelArgs& args) {
  auto* out = data<float>(args.out[0]);
  const auto value = static_cast<float>(args.scalars[0]);
  parallel_for(args.out[0].size(), kParallelGrain, [&](std::int64_t begin, std::int64_t end) {
    std::fill(out + begin, out + end, value);
  });
}

void complex_plane(const KernelArgs& args) {
  const auto* in = data<const float>(args.in[0]) + args.ints[0];
  auto* out = data<float>(args.out[0]);
  parallel_for(args.out[0].size(), kParallelGrain, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t i = begin; i < end; ++i) out[i] = in[2 * i];
  });
}

void complex_join(const KernelArgs& args) {
  const auto* re = data<const float>(args.in[0]);
  const auto* im = data<const float>(args.in[1]);
  auto* out = data<float>(args.out[0]);
  parallel_for(args.in[0].size(), kParallelGrain, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t i = begin; i < end; ++i) {
      out[2 * i] = re[i];
      out[2 * i + 1] = im[i];
    }
  });
}

// Fills the result with random numbers, and calls finish(begin, end) for each run while it is in
// the cache. Threads take whole blocks of the stream.
template <class Finish>
void draw(decltype(RandomTable::uniform) kernel, PhiloxState first, const KernelOperand& out,
          Finish finish) {
  constexpr std::int64_t kBlocksOfRun = 1024;
  const std::int64_t n = out.size();
  parallel_for((n + 3) / 4, kParallelGrain / 8, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t block = begin; block < end; block += kBlocksOfRun) {
      const std::int64_t stop = std::min(n, 4 * std::min(end, block + kBlocksOfRun));
      kernel({first.seed, first.block + static_cast<std::uint64_t>(block)},
             data<float>(out) + 4 * block, stop - 4 * block);
      finish(4 * block, stop);
    }
  });
}

void philox_uniform(const KernelArgs& args) {
  const auto call = read_call<PhiloxUniformCall>(args);
  auto* out = data<float>(args.out[0]);
  const auto stretch = [call, out](std::int64_t begin, std::int64_t end) {
    if (!call.symmetric) return;
    for (std::int64_t i = begin; i < end; ++i) {
      out[i] = static_cast<float>(call.bound * (2.0 * out[i] - 1.0));
    }
  };
  draw(random_table().uniform, {call.seed, call.block}, args.out[0], stretch);
}

void philox_normal(const KernelArgs& args) {
  const auto call = read_call<PhiloxNormalCall>(args);
  draw(random_table().normal, {call.seed, call.block}, args.out[0],
       [](std::int64_t, std::int64_t) {});
}

void dropout(const KernelArgs& args) {
  const auto call = read_call<DropoutCall>(args);
  const auto* x = data<const float>(args.in[0]);
  auto* out = data<float>(args.out[0]);
  const float least = static_cast<float>(call.threshold) * 0x1p-24F;
  const auto scale = static_cast<float>(call.scale);

  // In one loop, the compiler would branch around the product instead of vectorising it.
  const auto apply = [=](std::int64_t begin, std::int64_t end) {
    for (std::int64_t i = begin; i < end; ++i) out[i] = out[i] >= least ? scale : 0.0F;
    for (std::int64_t i = begin; i < end; ++i) out[i] *= x[i];
  };
  draw(random_table().uniform, {call.seed, call.block}, args.out[0], apply);
}

}  // namespace

void register_data(KernelTable& table) {
  set_kernel(table, OpId::fill, fill);
  set_kernel(table, OpId::complex_plane, complex_plane);
  set_kernel(table, OpId::complex_join, complex_join);
  set_kernel(table, OpId::philox_uniform, philox_uniform);
  set_kernel(table, OpId::philox_normal, philox_normal);
  set_kernel(table, OpId::dropout, dropout);
}

}  // namespace spiraltorch::cpu
