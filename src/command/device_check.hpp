// The self-tests of `devices --check`.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "spiraltorch/base/device.hpp"

namespace spiraltorch::command {

/// The outcome of one test of `devices --check`.
struct DeviceCheck {
  std::string_view name;
  bool passed = false;
  std::string detail;  ///< the error that was measured, or the message of an exception
};

/// Runs one operation of each family of kernels on the device, and compares it with its formula.
[[nodiscard]] std::vector<DeviceCheck> check_device(DeviceId device);

}  // namespace spiraltorch::command
