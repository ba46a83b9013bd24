#include "backend/cpu/simd/attention.hpp"

#include <algorithm>

#include "backend/cpu/allocator.hpp"
#include "backend/cpu/cpu.hpp"
#include "runtime/calls/attention.hpp"
#include "spiraltorch/runtime/parallel.hpp"

// Attention and its gradient, divided into tasks by blocks of rows and by heads.
namespace spiraltorch::cpu {
namespace {

constexpr std::int64_t kAttentionRows = 64;  // query rows per task

// A task takes the blocks of queries that begin in its rows; in the backward pass, where all
// queries add to the gradients of the keys, the sequences that begin there.
template <bool backward>
void attend(const KernelArgs& args) {
  const auto call = read_call<AttentionCall>(args);
  const KernelOperand& out = backward ? args.in[2] : args.out[0];
  auto* log_sums = data<float>(backward ? args.in[3] : args.out[1]);
  const auto* offsets = data<const std::int32_t>(args.in[1]);
  const std::int64_t rows = out.rows, dim = out.cols, width = dim / call.heads;
  // The heads of short sequences stay in one task, which then reads whole rows.
  const std::int64_t groups = call.longest <= kAttentionRows ? 1 : call.heads;
  const std::int64_t blocks = (rows + kAttentionRows - 1) / kAttentionRows;
  const AttentionTable& table = attention_table();
  parallel_blocks(blocks * groups, 1, [&](std::int64_t task, std::int64_t, std::int64_t) {
    const std::int64_t low = task / groups * kAttentionRows;
    const std::int64_t high = std::min(rows, low + kAttentionRows);
    const Temporary scratch(attention_scratch(width));
    for (const auto* at = std::upper_bound(offsets, offsets + args.in[1].cols, low) - 1; *at < high;
         ++at) {
      const std::int64_t start = at[0], length = at[1] - start;
      const std::int64_t begin =
          (low - start + kAttentionRows - 1) / kAttentionRows * kAttentionRows;
      for (std::int64_t h = task % groups; h < call.heads; h += groups) {
        const std::int64_t wide = 3 * start * dim + h * width, narrow = start * dim + h * width;
        const AttentionHead head{.dim = dim,
                                 .width = width,
                                 .length = length,
                                 .causal = call.causal,
                                 .qkv = data<const float>(args.in[0]) + wide,
                                 .out = data<float>(out) + narrow,
                                 .log_sums = log_sums + h * rows + start,
                                 .g = backward ? data<const float>(args.in[4]) + narrow : nullptr,
                                 .by_qkv = backward ? data<float>(args.out[0]) + wide : nullptr,
                                 .scratch = scratch.get()};
        if (!backward) table.forward(head, begin, std::min(length, begin + kAttentionRows));
        if (backward && begin == 0) table.backward(head);
      }
    }
  });
}

}  // namespace

void register_attention(KernelTable& table) {
  set_kernel(table, OpId::attention, attend<false>);
  set_kernel(table, OpId::attention_grad, attend<true>);
}

}  // namespace spiraltorch::cpu
