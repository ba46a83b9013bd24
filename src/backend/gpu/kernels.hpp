#pragma once

#include <span>
#include <string_view>

#include "spiraltorch/runtime/backend.hpp"
#include "spiraltorch/runtime/kernel.hpp"

// Each topic registers its kernels in the table that all cards share.
namespace spiraltorch::gpu {

void register_data(KernelTable& table);
void register_gather(KernelTable& table);
void register_elementwise(KernelTable& table);
void register_embed(KernelTable& table);
void register_matmul(KernelTable& table);
void register_images(KernelTable& table);
void register_recurrent(KernelTable& table);
void register_optim(KernelTable& table);
void register_lists(KernelTable& table);
void register_attention(KernelTable& table);
void register_loss(KernelTable& table);
void register_pointwise(KernelTable& table);
void register_norm(KernelTable& table);
void register_reduce(KernelTable& table);
void register_search(KernelTable& table);
void register_softmax(KernelTable& table);
void register_ball(KernelTable& table);
void register_ball_grad(KernelTable& table);
void register_ball_mean(KernelTable& table);
void register_ball_grad_sums(KernelTable& table);
void register_lorentz(KernelTable& table);
void register_affine(KernelTable& table);
void register_metrics(KernelTable& table);
void register_mlr(KernelTable& table);
void register_rank(KernelTable& table);
void register_rank_range(KernelTable& table);
void register_bands(KernelTable& table);
void register_sampling(KernelTable& table);

/// Every kernel that a card has.
[[nodiscard]] const KernelTable& kernels();

void offer_barycenter(DeviceType type);
void offer_columns(DeviceType type);
void offer_epilogue(DeviceType type);
void offer_quadrature(DeviceType type);
/// Registers the fused kernels, which have no counterpart on the CPU, for a type of GPU.
void offer_fused_kernels(DeviceType type);

/// Returns the WGSL of an operation of expressions.inc, in terms of its operands a and b.
[[nodiscard]] std::string_view expression_of(OpId op);
/// Sums the columns of equally high matrices that lie below each other in x, one for each result.
void sum_stacked_columns(const KernelOperand& x, std::span<const KernelOperand> results);

}  // namespace spiraltorch::gpu
