#pragma once

#include <span>

#include "backend/gpu/device.hpp"
#include "backend/rtc/translate.hpp"
#include "spiraltorch/base/device_caps.hpp"

// The CUDA-specific parts of the geometry kernels: double arithmetic and tiled row access, around
// the shared formulas.
namespace spiraltorch::rtc {

/// Sets `doubles` and `tiles_from` in `limits`, by which kernels request these parts.
void offer_ball_parts(const DeviceCaps& caps, gpu::Limits& limits);

/// The parts that a kernel asks for by its constants DOUBLES and TILED.
[[nodiscard]] NativeParts ball_parts(std::span<const gpu::Constant> constants);

}  // namespace spiraltorch::rtc
