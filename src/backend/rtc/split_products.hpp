// Float32 products on tensor cores, as six products of bfloat16 parts (Henry, Tang and Heinecke
// 2019).
#pragma once

#include <cstdint>

#include "runtime/calls/matmul.hpp"
#include "spiraltorch/runtime/kernel.hpp"

namespace spiraltorch::rtc {

/// Returns whether the operands of `matmul` are on a GPU, and of a size, for which that is faster.
[[nodiscard]] bool gains_by_splitting(const KernelArgs& args, const MatmulCall& call);

/// Enqueues the product in tiles of at most `most_side` rows and columns, which bounds the memory
/// of the parts. The columns of all operands must be multiples of 4, and the call must not
/// accumulate. Returns false if the vendor's library cannot multiply the parts.
[[nodiscard]] bool multiply_by_splitting(const KernelArgs& args, const MatmulCall& call,
                                         std::int64_t most_side = 8192);

}  // namespace spiraltorch::rtc
