// Launches the attention shaders.
#include "runtime/calls/attention.hpp"

#include <algorithm>
#include <cmath>
#include <limits>

#include "backend/gpu/kernels.hpp"
#include "backend/gpu/temporary.hpp"
#include "backend/gpu/wgsl.hpp"
#include "spiraltorch/base/error.hpp"

namespace spiraltorch::gpu {
namespace {

const Shader kAttention{"attention", {wgsl::bits, wgsl::math, wgsl::attention}};
const Shader kAppend{"attention_append", {wgsl::attention_append}};
const Shader kRotate{"rotate_halves", {wgsl::rotate_halves}};
constexpr std::uint32_t kLargeTileBytes = 39 * 1024;  // workgroup memory of a large tile

// One dispatch of the attention shader: its PASS constant, and the gradients (q, k, v) it writes.
struct AttentionPass {
  int number;
  std::int64_t first_part = 0, parts = 1;
};

void check_addressable(const KernelOperand& q, const KernelOperand& kv) {
  require(std::max(q.size(), kv.size()) <= std::numeric_limits<std::uint32_t>::max(),
          Errc::unsupported, "attention",
          "q, k and v together have more than 2^32 elements; divide the batch");
}

// Dispatches one attention pass. `operands` are the shader's bindings from `out` to `by_qkv`.
void attention_pass(const KernelArgs& args, AttentionPass pass,
                    std::initializer_list<KernelOperand> operands) {
  const auto call = read_call<AttentionCall>(args);
  const bool has_own_keys = args.in[1].rows == 1;
  const KernelOperand& q = args.in[0];
  const KernelOperand& kv = has_own_keys ? q : args.in.back();
  check_addressable(q, kv);

  Device& device = device_of(args);
  const std::int64_t width = operands.begin()->cols / call.heads, sequences = args.in[1].cols - 1;
  const bool large = width > 32 && (call.longest > 32 || !has_own_keys) &&
                     device.limits().shared_bytes >= kLargeTileBytes;
  const std::int64_t tile = large ? 64 : 32;
  const std::int64_t tiles = (pass.first_part == 0 ? q : kv).rows / tile + sequences;
  Task task(device, kAttention,
            {{"WG", tile * tile / 16}, {"TILE", tile}, {"WIDTH", width}, {"PASS", pass.number}});
  task.bind(q).bind(args.in[1]);
  for (const KernelOperand& x : operands) task.bind(x);
  task.bind(kv).u(q.rows).u(call.heads).u(sequences).u(tiles).u(call.causal).u(q.cols).u(kv.cols);
  task.u(has_own_keys ? 0 : sequences + 1).u(has_own_keys ? 1 : 2 * (sequences + 1));
  task.u(pass.first_part).u(pass.parts).u(key_columns(args, width * call.heads) / width);
  task.f(1.0 / std::sqrt(static_cast<double>(width)));
  const std::int64_t jobs = pass.number == 1 ? 1 : pass.parts * ceil_div(width, tile);
  task.run(static_cast<std::uint64_t>(jobs * tiles * call.heads));
}

void attention(const KernelArgs& args) {
  const KernelOperand& unused = args.in[0];
  attention_pass(args, {0}, {args.out[0], args.out[1], unused, unused, unused});
}

void attention_grad(const KernelArgs& args) {
  const auto& in = args.in;
  const Temporary means(in[0], {in[3].rows, in[3].cols});
  const auto run = [&](AttentionPass pass, const KernelOperand& result) {
    attention_pass(args, pass, {in[2], in[3], in[4], means.operand, result});
  };
  run({1}, args.out[0]);
  run({2, 0, args.out.size() == 1 ? 3 : 1}, args.out[0]);
  if (args.out.size() > 1) {
    run({2, 1, 2}, args.out[1]);
  }
}

void attention_append(const KernelArgs& args) {
  const KernelOperand& qkv = args.in[0];
  check_addressable(qkv, args.out[0]);
  Task task(device_of(args), kAppend, {{"WG", 128}});
  task.bind(qkv).bind(args.in[1]).bind(args.out[0]);
  task.u(qkv.rows).u(qkv.cols).u(args.out[0].cols).u(args.in[1].cols - 1);
  task.run(static_cast<std::uint64_t>(qkv.rows));
}

void rotate_halves(const KernelArgs& args) {
  constexpr std::int64_t kThreads = 256;
  const KernelOperand& x = args.in[0];
  check_addressable(x, x);
  Task task(device_of(args), kRotate, {{"WG", kThreads}});
  task.bind(x).bind(args.in[1]).bind(args.in[2]).bind(args.out[0]);
  task.u(x.size()).u(x.cols).u(args.in[1].cols).u(args.ints[0]);
  task.run(static_cast<std::uint64_t>(ceil_div(x.size(), kThreads)));
}

}  // namespace

void register_attention(KernelTable& table) {
  set_kernel(table, OpId::attention, attention);
  set_kernel(table, OpId::attention_grad, attention_grad);
  set_kernel(table, OpId::attention_append, attention_append);
  set_kernel(table, OpId::rotate_halves, rotate_halves);
}

}  // namespace spiraltorch::gpu
