// Assembling a WGSL shader from its parts and constants.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "backend/gpu/device.hpp"

namespace spiraltorch::gpu {

/// Returns the source of a shader with these constants. A `switch` over a constant is reduced to
/// its matching case, because compilers inline the dead cases first, which dominates the compile
/// time. If the parts define no entry point, entry.wgsl is added.
[[nodiscard]] std::string shader_text(std::span<const std::string_view> parts,
                                      std::span<const Constant> constants);

}  // namespace spiraltorch::gpu
