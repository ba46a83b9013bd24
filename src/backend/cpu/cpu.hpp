// What the CPU back end's files share. Each topic registers its kernels in the table.
#pragma once

#include <algorithm>
#include <span>

#include "spiraltorch/runtime/backend.hpp"
#include "spiraltorch/runtime/kernel.hpp"

namespace spiraltorch::cpu {

void register_elementwise(KernelTable& table);
void register_reduce(KernelTable& table);
void register_softmax(KernelTable& table);
void register_data(KernelTable& table);
void register_strided_copy(KernelTable& table);
void register_gather(KernelTable& table);
void register_sparse(KernelTable& table);
void register_matmul(KernelTable& table);
void register_linear(KernelTable& table);
void register_convolution(KernelTable& table);
void register_channels(KernelTable& table);
void register_recurrent(KernelTable& table);
void register_attention(KernelTable& table);
void register_loss(KernelTable& table);
void register_entry_loss(KernelTable& table);
void register_pointwise(KernelTable& table);
void register_indices(KernelTable& table);
void register_norm(KernelTable& table);
void register_ball(KernelTable& table);
void register_ball_grad(KernelTable& table);
void register_ball_grad_sums(KernelTable& table);
void register_lorentz(KernelTable& table);
void register_affine(KernelTable& table);
void register_metrics(KernelTable& table);
void register_mlr(KernelTable& table);
void register_embed(KernelTable& table);
void register_optim(KernelTable& table);
void register_rank(KernelTable& table);
void register_rank_range(KernelTable& table);
void register_bands(KernelTable& table);
void register_sampling(KernelTable& table);

inline void set_kernel(KernelTable& table, OpId op, Kernel kernel) {
  table[static_cast<std::size_t>(op)] = kernel;
}

/// The memory of an operand, as elements of T.
template <class T>
[[nodiscard]] T* data(const KernelOperand& x) {
  return static_cast<T*>(x.buffer->native());
}

/// out (cols) = the sums of x's columns, in double, rounded once.
void sum_columns(const KernelOperand& x, const float* data, float* out);

/// `ball_grad` of `ball_to_lorentz`, which the hyperboloid's kernel computes.
void ball_to_lorentz_grad(const KernelArgs& args);

/// Work below this many elements is not worth waking a thread (about 50 µs of it).
inline constexpr std::int64_t kParallelGrain = 32768;

/// About 10 ns an element, and `overhead` elements' time for a row's functions: this many rows are
/// worth a thread.
[[nodiscard]] inline std::int64_t row_grain(std::int64_t cols, std::int64_t overhead = 8) {
  return std::max<std::int64_t>(1, 8192 / (cols + overhead));
}

/// Rounds sums in double to a kernel's result.
inline void store_floats(std::span<const double> from, float* to) {
  std::ranges::transform(from, to, [](double v) { return static_cast<float>(v); });
}

/// The kernel of OpId::embed_ranks; tables of float32 or float64.
void embed_ranks(const KernelArgs& args);

}  // namespace spiraltorch::cpu
