// The switch for TF32 matrix products.
#pragma once

#include "spiraltorch/base/api.hpp"

namespace spiraltorch {

/// Sets whether large matrix products on NVIDIA GPUs may round their factors to TF32, which has a
/// 10-bit mantissa. They are then several times as fast, and accurate to about three digits. The
/// setting is process-wide and off by default. Other devices ignore it.
SPIRALTORCH_API void allow_tf32(bool allowed) noexcept;
/// Returns what `allow_tf32` has set.
[[nodiscard]] SPIRALTORCH_API bool is_tf32_allowed() noexcept;

}  // namespace spiraltorch
