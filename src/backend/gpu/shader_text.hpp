#pragma once

#include <span>
#include <string>
#include <string_view>

#include "backend/gpu/device.hpp"

namespace spiraltorch::gpu {

/// The code of a shader with these constants. Of a `switch` over one of them only the case that
/// holds stays: compilers take the others for live until they have inlined all they call, which is
/// most of the time that a pipeline takes. Parts without an entry point get that of entry.wgsl.
[[nodiscard]] std::string shader_text(std::span<const std::string_view> parts,
                                      std::span<const Constant> constants);

}  // namespace spiraltorch::gpu
