// Buffers that have a device and a size, but no memory. Not part of the API.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/runtime/buffer.hpp"

namespace spiraltorch::detail {

/// Returns a placeholder for a weight that will be loaded (`nn::SkipInit`). Kernels, copies and
/// `host_view` refuse it, so that no operation needs a check of its own.
[[nodiscard]] inline std::shared_ptr<Buffer> placeholder_buffer(DeviceId device,
                                                                std::size_t bytes) {
  return Buffer::adopt_native(device, nullptr, bytes);
}

[[nodiscard]] inline bool is_placeholder(const Buffer& buffer) noexcept {
  return buffer.native() == nullptr && buffer.bytes() > 0;
}

/// Throws `InvalidArgument` (`invalid_value`) for the use of a placeholder. `what` names the
/// weight, as far as the caller knows it.
[[noreturn]] SPIRALTORCH_API void refuse_placeholder(std::string_view op, std::string_view what);

inline void check_has_values(std::string_view op, const Buffer& buffer) {
  if (is_placeholder(buffer)) {
    refuse_placeholder(op, "a parameter");
  }
}

}  // namespace spiraltorch::detail
