#pragma once

#include <exception>
#include <mutex>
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

/// What the device's callbacks report, from any thread. An error is raised once, by the next call
/// that checks; a loss by every later call.
class Health {
 public:
  void report(Fault error);
  void report_loss(Fault loss);
  /// What was thrown where no caller could catch it.
  void defer(std::exception_ptr thrown);
  /// Throws `device` with the device's name and what was reported, as of `call` if that has failed.
  void check(std::string_view op, int index, std::string_view call = {});
  /// Removes the error that waits to be raised: for a call that knows it as its own.
  [[nodiscard]] Fault take();
  [[nodiscard]] bool lost();
  /// Whether `check` would throw.
  [[nodiscard]] bool is_good();

 private:
  std::mutex mutex_;
  Fault error_;
  Fault loss_;
  std::exception_ptr deferred_;
};

/// Runs `body`, which calls the function `call`, inside error scopes for validation and memory;
/// what they caught, if anything. wgpu-native aborts on a scope for internal errors: those reach
/// `Health`.
template <class Body>
Fault catch_errors(WGPUDevice device, std::string_view call, Body&& body) {
  const Api& w = api();
  constexpr WGPUErrorFilter kFilters[] = {WGPUErrorFilter_OutOfMemory, WGPUErrorFilter_Validation};
  for (const WGPUErrorFilter filter : kFilters) w.DevicePushErrorScope(device, filter);
  body();
  Fault out{.call = call};
  for (std::size_t i = 0; i < std::size(kFilters); ++i) {
    Fault one;
    WGPUPopErrorScopeCallbackInfo info = WGPU_POP_ERROR_SCOPE_CALLBACK_INFO_INIT;
    info.mode = WGPUCallbackMode_AllowSpontaneous;
    info.userdata1 = &one;
    info.callback = [](WGPUPopErrorScopeStatus, WGPUErrorType type, WGPUStringView message,
                       void* to, void*) {
      if (type == WGPUErrorType_NoError) return;
      *static_cast<Fault*>(to) = {.message = to_string(message), .answer = answer(type)};
    };
    w.DevicePopErrorScope(device, info);  // calls back before it returns
    if (out.message.empty()) out = {std::move(one.message), call, one.answer};
  }
  return out;
}

}  // namespace spiraltorch::wgpu
