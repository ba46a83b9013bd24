// The size limit for intermediate results on GPUs.
#pragma once

#include <cstdint>

#include "spiraltorch/base/device.hpp"

namespace spiraltorch::ops {

/// Returns the maximum number of elements in one intermediate result; larger work runs in blocks. A
/// WebGPU adapter need not bind more than 128 MiB.
[[nodiscard]] inline std::int64_t most_temporary_numbers(DeviceId device) {
  return std::int64_t{1} << (device.type == DeviceType::wgpu ? 24 : 28);
}

}  // namespace spiraltorch::ops
