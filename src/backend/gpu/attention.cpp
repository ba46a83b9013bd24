// Launches the attention shaders.
#include "runtime/calls/attention.hpp"

#include <cmath>
#include <limits>

#include "backend/gpu/kernels.hpp"
#include "backend/gpu/temporary.hpp"
#include "backend/gpu/wgsl.hpp"
#include "spiraltorch/base/error.hpp"

namespace spiraltorch::gpu {
namespace {

const Shader kAttention{"attention", {wgsl::bits, wgsl::math, wgsl::attention}};
constexpr std::uint32_t kLargeTileBytes = 39 * 1024;  // of workgroup memory

// `operands` are the shader's bindings from `out` on; `parts` counts the results of q's shape.
void attention_pass(const KernelArgs& args, int pass, std::int64_t parts,
                    std::initializer_list<KernelOperand> operands) {
  const auto call = read_call<AttentionCall>(args);
  const KernelOperand& qkv = args.in[0];
  require(qkv.size() <= std::numeric_limits<std::uint32_t>::max(), Errc::unsupported, "attention",
          "q, k and v together have more than 2^32 elements; divide the batch");
  Device& device = device_of(args);
  const std::int64_t width = qkv.cols / 3 / call.heads, sequences = args.in[1].cols - 1;
  const bool large =
      width > 32 && call.longest > 32 && device.limits().shared_bytes >= kLargeTileBytes;
  const std::int64_t tile = large ? 64 : 32, tiles = qkv.rows / tile + sequences;
  Task task(device, kAttention,
            {{"WG", tile * tile / 16}, {"TILE", tile}, {"WIDTH", width}, {"PASS", pass}});
  task.bind(qkv).bind(args.in[1]);
  for (const KernelOperand& x : operands) task.bind(x);
  task.u(qkv.rows).u(call.heads).u(sequences).u(tiles).u(call.causal);
  task.f(1.0 / std::sqrt(static_cast<double>(width)));
  const std::int64_t jobs = parts == 0 ? 1 : parts * ceil_div(width, tile);
  task.run(static_cast<std::uint64_t>(jobs * tiles * call.heads));
}

void attention(const KernelArgs& args) {
  const KernelOperand& unused = args.in[0];
  attention_pass(args, 0, 1, {args.out[0], args.out[1], unused, unused, unused});
}

void attention_grad(const KernelArgs& args) {
  const auto& in = args.in;
  const Temporary means(in[0], {in[3].rows, in[3].cols});
  attention_pass(args, 1, 0, {in[2], in[3], in[4], means.operand, args.out[0]});
  attention_pass(args, 2, 3, {in[2], in[3], in[4], means.operand, args.out[0]});
}

}  // namespace

void register_attention(KernelTable& table) {
  set_kernel(table, OpId::attention, attention);
  set_kernel(table, OpId::attention_grad, attention_grad);
}

}  // namespace spiraltorch::gpu
