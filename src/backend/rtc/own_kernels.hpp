#pragma once

#include "spiraltorch/runtime/backend.hpp"

/// Kernels that CUDA and HIP have of their own, in place of the shared ones or beside them.
namespace spiraltorch::rtc {

void register_embed_pools(KernelTable& table);
void register_embed_ranks(KernelTable& table);
void register_gradient_norm(KernelTable& table);
void register_products(KernelTable& table);
void offer_distance_epoch(DeviceType type);
void offer_dense_steps(DeviceType type);
void offer_sharing(DeviceType type);
void offer_side_stream(DeviceType type);
void register_rank(KernelTable& table);

}  // namespace spiraltorch::rtc
