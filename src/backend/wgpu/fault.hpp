// Errors that wgpu-native reports.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "backend/wgpu/native.hpp"
#include "spiraltorch/base/error.hpp"

namespace spiraltorch::wgpu {

/// A status code of wgpu-native with its name in webgpu.h; no status if it gave none.
struct Answer {
  std::optional<int> status;
  std::string_view name;
};
[[nodiscard]] Answer answer(WGPUErrorType type);
[[nodiscard]] Answer answer(WGPUDeviceLostReason reason);
[[nodiscard]] Answer answer(WGPURequestDeviceStatus status);
[[nodiscard]] Answer answer(WGPUMapAsyncStatus status);

/// A failure that wgpu-native reported. An empty message means none.
struct Fault {
  std::string message{};
  std::string_view call{};  ///< its function, where that is known
  Answer answer{};
  /// The details for a DeviceError of the adapter `index`.
  [[nodiscard]] DriverFailure driver(int index) const;
};

}  // namespace spiraltorch::wgpu
