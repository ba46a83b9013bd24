#include "backend/cpu/simd/attention.hpp"

#include <algorithm>
#include <cmath>
#include <vector>

#include "backend/cpu/allocator.hpp"
#include "backend/cpu/cpu.hpp"
#include "base/subnormals.hpp"
#include "runtime/calls/attention.hpp"
#include "spiraltorch/runtime/parallel.hpp"

// Attention and its gradient, divided into tasks by blocks of rows and by heads.
namespace spiraltorch::cpu {
namespace {

constexpr std::int64_t kAttentionRows = 64;     // query rows per task
constexpr std::int64_t kSingleQueryKeys = 128;  // keys per task at most, for a single query

// The operands of the forward or the backward attention kernel.
class AttentionOperands {
 public:
  AttentionOperands(const KernelArgs& args, bool backward)
      : call(read_call<AttentionCall>(args)),
        out(backward ? args.in[2] : args.out[0]),
        offsets(data<const std::int32_t>(args.in[1])),
        sequences(args.in[1].cols - 1),
        key_dim(key_columns(args, out.cols)),
        sharing(out.cols / key_dim),
        args_(args),
        backward_(backward),
        has_own_keys_(args.in[1].rows == 1) {}

  [[nodiscard]] AttentionHead head(std::int64_t sequence, std::int64_t number) const {
    const KernelOperand& q = args_.in[0];
    const KernelOperand& kv = has_own_keys_ ? q : args_.in.back();
    const std::int32_t* at = offsets + sequence;
    const std::int64_t first_key = has_own_keys_ ? at[0] : at[sequences + 1];
    const std::int64_t dim = out.cols, width = dim / call.heads, column = number * width;
    const std::int64_t in_q = at[0] * q.cols + column, in_out = at[0] * dim + column;
    const std::int64_t in_kv = (first_key + 1) * kv.cols - 2 * key_dim + number / sharing * width;
    return {
        .dim = dim,
        .key_dim = key_dim,
        .width = width,
        .length = at[1] - at[0],
        .keys = (has_own_keys_ ? at[1] : at[2 * (sequences + 1)]) - first_key,
        .causal = call.causal,
        .q = data<const float>(q) + in_q,
        .k = data<const float>(kv) + in_kv,
        .q_stride = q.cols,
        .k_stride = kv.cols,
        .out = data<float>(out) + in_out,
        .log_sums = data<float>(backward_ ? args_.in[3] : args_.out[1]) + number * out.rows + at[0],
        .g = backward_ ? data<const float>(args_.in[4]) + in_out : nullptr,
        .by_q = backward_ ? data<float>(args_.out.front()) + in_q : nullptr,
        .by_k = backward_ ? data<float>(args_.out.back()) + in_kv : nullptr,
        .scratch = nullptr};
  }

  const AttentionCall call;
  const KernelOperand& out;
  const std::int32_t* const offsets;
  const std::int64_t sequences;
  const std::int64_t key_dim;
  const std::int64_t sharing;  // query heads per key head

 private:
  const KernelArgs& args_;
  bool backward_, has_own_keys_;
};

// Combines the results of a sequence's key blocks in order, each weighted by its fraction of the
// softmax sum.
void join_blocks(const AttentionOperands& x, std::int64_t sequence, std::int64_t blocks,
                 const float* results, const SoftmaxTotal* totals) {
  const std::int64_t heads = x.call.heads;
  AttentionHead h = x.head(sequence, 0);
  for (std::int64_t number = 0; number < heads; ++number, h.out += h.width) {
    float& log_sum = h.log_sums[number * x.out.rows];
    if (blocks == 1) {  // a single block has already written the result
      log_sum = totals[number].top + std::log(totals[number].sum);
      continue;
    }

    float top = totals[number].top, sum = 0.0F;
    for (std::int64_t b = 1; b < blocks; ++b) top = std::max(top, totals[b * heads + number].top);

    std::fill_n(h.out, h.width, 0.0F);
    for (std::int64_t b = 0; b < blocks; ++b) {
      const SoftmaxTotal total = totals[b * heads + number];
      const float weight = total.sum * std::exp(total.top - top);
      const float* result = results + b * h.dim + number * h.width;
      for (std::int64_t c = 0; c < h.width; ++c) h.out[c] += weight * result[c];
      sum += weight;
    }
    for (std::int64_t c = 0; c < h.width; ++c) h.out[c] /= sum;
    log_sum = top + std::log(sum);
  }
}

// Computes attention with one query per sequence, as in decoding. A task reads a block of whole
// rows of the cache, and the blocks depend only on the number of keys. Key heads are split across
// tasks only if there are fewer blocks than threads.
void attend_single_queries(const AttentionOperands& x) {
  std::vector<std::int64_t> first_blocks{0};
  std::int64_t work = 0;
  for (std::int64_t s = 0; s < x.sequences; ++s) {
    const std::int64_t keys = x.head(s, 0).keys;
    first_blocks.push_back(first_blocks.back() + (keys + kSingleQueryKeys - 1) / kSingleQueryKeys);
    work += keys * x.out.cols;
  }
  const std::int64_t* const starts = first_blocks.data();
  const std::int64_t blocks = first_blocks.back(), key_heads = x.call.heads / x.sharing;
  const std::int64_t groups = std::clamp<std::int64_t>(
      std::min<std::int64_t>(thread_count(), work / kParallelGrain) / blocks, 1, key_heads);

  const Temporary results(blocks * x.out.cols);
  std::vector<SoftmaxTotal> totals(static_cast<std::size_t>(blocks * x.call.heads));
  const auto attend_block = [&](std::int64_t block, std::int64_t group) {
    const std::int64_t s = std::upper_bound(starts, starts + x.sequences, block) - starts - 1;
    const std::int64_t first = key_heads * group / groups * x.sharing;
    const std::int64_t count = key_heads * (group + 1) / groups * x.sharing - first;
    AttentionHead head = x.head(s, first);
    const std::int64_t own = block - starts[s], all = starts[s + 1] - starts[s];
    const std::int64_t first_key = head.keys * own / all;
    const Temporary scratch(count * one_query_scratch(kSingleQueryKeys));
    head.keys = head.keys * (own + 1) / all - first_key;
    head.k += first_key * head.k_stride;
    if (all > 1) head.out = results.get() + block * head.dim + first * head.width;
    head.scratch = scratch.get();
    attention_table().one_query(head, count, totals.data() + block * x.call.heads + first);
  };
  const std::int64_t tasks = blocks * groups;
  parallel_blocks(tasks, std::max<std::int64_t>(1, kParallelGrain * tasks / work),
                  [&](std::int64_t, std::int64_t begin, std::int64_t end) {
                    for (std::int64_t task = begin; task < end; ++task) {
                      attend_block(task / groups, task % groups);
                    }
                  });

  const std::int64_t grain =
      std::max<std::int64_t>(1, kParallelGrain * x.sequences / blocks / x.out.cols);
  parallel_for(x.sequences, grain, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t s = begin; s < end; ++s) {
      join_blocks(x, s, starts[s + 1] - starts[s], results.get() + starts[s] * x.out.cols,
                  totals.data() + starts[s] * x.call.heads);
    }
  });
}

void clear_key_gradients(const AttentionHead& h) {
  for (std::int64_t j = 0; j < h.keys; ++j) {
    std::fill_n(h.by_k + j * h.k_stride, h.width, 0.0F);
    std::fill_n(h.by_k + j * h.k_stride + h.key_dim, h.width, 0.0F);
  }
}

// A task computes the query blocks that begin in its range of rows. In the backward pass it takes
// whole sequences instead, because all queries of a sequence add to the same key gradients.
template <bool backward>
void attend(const KernelArgs& args) {
  const SubnormalScope flush(SubnormalMode::flush);
  const AttentionOperands x(args, backward);
  const bool has_other_keys = args.in[1].rows > 1;
  if (!backward && has_other_keys && x.call.longest == 1) return attend_single_queries(x);

  // The heads of short sequences stay in one task, which then reads whole rows. Heads that add to
  // the gradient of the same keys also stay in one task.
  const std::int64_t groups = x.call.longest <= kAttentionRows && !has_other_keys ? 1
                              : backward ? x.call.heads / x.sharing
                                         : x.call.heads;
  const std::int64_t heads = x.call.heads / groups;
  const std::int64_t blocks = (x.out.rows + kAttentionRows - 1) / kAttentionRows;
  const AttentionTable& table = attention_table();
  parallel_blocks(blocks * groups, 1, [&](std::int64_t task, std::int64_t, std::int64_t) {
    const std::int64_t low = task / groups * kAttentionRows;
    const std::int64_t high = std::min(x.out.rows, low + kAttentionRows);
    const Temporary scratch(attention_scratch(x.out.cols / x.call.heads));
    for (const auto* at = std::upper_bound(x.offsets, x.offsets + x.sequences + 1, low) - 1;
         *at < high; ++at) {
      const std::int64_t begin = (low - *at + kAttentionRows - 1) / kAttentionRows * kAttentionRows;
      for (std::int64_t h = task % groups * heads; h < (task % groups + 1) * heads; ++h) {
        AttentionHead head = x.head(at - x.offsets, h);
        head.scratch = scratch.get();
        if (!backward) table.forward(head, begin, std::min(head.length, begin + kAttentionRows));
        if (!backward || begin > 0) continue;
        if (h % x.sharing == 0) clear_key_gradients(head);
        table.backward(head);
      }
    }
  });
}

void attention_append(const KernelArgs& args) {
  const auto* offsets = data<const std::int32_t>(args.in[1]);
  const std::int64_t sequences = args.in[1].cols - 1, cols = args.out[0].cols;
  for (std::int64_t s = 0; s < sequences; ++s) {
    const std::int64_t shift = offsets[2 * (sequences + 1) + s] - offsets[s + 1];
    for (std::int64_t row = offsets[s]; row < offsets[s + 1]; ++row) {
      std::copy_n(data<const float>(args.in[0]) + (row + 1) * args.in[0].cols - cols, cols,
                  data<float>(args.out[0]) + (row + shift) * cols);
    }
  }
}

void rotate_halves(const KernelArgs& args) {
  const std::int64_t cols = args.in[0].cols, half = args.in[1].cols, rotated = args.ints[0];
  parallel_for(args.in[0].rows, row_grain(cols), [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t row = begin; row < end; ++row) {
      const float* x = data<const float>(args.in[0]) + row * cols;
      float* out = data<float>(args.out[0]) + row * cols;
      attention_table().rotate(x, data<const float>(args.in[1]) + row * half,
                               data<const float>(args.in[2]) + row * half, half, rotated, out);
      std::copy(x + rotated, x + cols, out + rotated);
    }
  });
}

}  // namespace

void register_attention(KernelTable& table) {
  set_kernel(table, OpId::attention, attend<false>);
  set_kernel(table, OpId::attention_grad, attend<true>);
  set_kernel(table, OpId::attention_append, attention_append);
  set_kernel(table, OpId::rotate_halves, rotate_halves);
}

}  // namespace spiraltorch::cpu
