#pragma once

#include "spiraltorch/runtime/backend.hpp"

/// Registers the native kernels of CUDA and HIP, which replace or extend the portable ones.
namespace spiraltorch::rtc {

void register_embed_pools(KernelTable& table);
void register_embed_ranks(KernelTable& table);
void register_normal_numbers(KernelTable& table);
void register_products(KernelTable& table);
void offer_distance_epoch(DeviceType type);
void offer_dense_steps(DeviceType type);
void offer_sharing(DeviceType type);
void offer_side_stream(DeviceType type);
void register_rank(KernelTable& table);

}  // namespace spiraltorch::rtc
