// The CUDA driver and the HIP runtime behind one interface, loaded at run time.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "backend/rtc/calls.hpp"
#include "base/non_copyable.hpp"
#include "spiraltorch/base/device.hpp"
#include "spiraltorch/base/device_caps.hpp"
#include "spiraltorch/base/error.hpp"
#include "system/process.hpp"

namespace spiraltorch::rtc {

/// Formats a failure, such as "cuLaunchKernel: CUDA_ERROR_ILLEGAL_ADDRESS (700)".
[[nodiscard]] std::string words_of(const DriverFailure& failure);

/// The CUDA or HIP driver, loaded at run time. Apart from function names, the differences between
/// the two are in cuda.cpp and hip.cpp.
class Platform : NonCopyable {
 public:
  virtual ~Platform() = default;

  /// Opens the driver on first use, and caches it. Without one it returns null and the reason. A
  /// child that is forked afterwards cannot use the driver.
  [[nodiscard]] static const Platform* find(DeviceType type, std::string& reason);

  [[nodiscard]] const Calls& calls() const noexcept { return calls_; }
  [[nodiscard]] int count() const noexcept { return count_; }
  /// Returns the vendor's name of a function, for messages.
  [[nodiscard]] std::string_view name_of(std::string_view call) const noexcept;
  /// Describes a failed call: its name, its error code and the device.
  [[nodiscard]] DriverFailure failure(std::string_view call, int code, DeviceId device) const {
    return {std::string(name_of(call)), code, error_name(code), device};
  }
  /// Describes a failed call as a message.
  [[nodiscard]] std::string failed(std::string_view call, int code) const {
    return words_of(failure(call, code, {}));
  }
  [[nodiscard]] virtual DeviceCaps describe(int index) const = 0;

  /// Opens the device's context, which is done once; `enter` makes it current for each use. Returns
  /// 0 on success.
  [[nodiscard]] virtual int open(int index, void** context) const = 0;
  /// Makes the context current. `former` receives the thread's previous one, which `leave` restores
  /// for other libraries.
  [[nodiscard]] virtual int enter(void* context, void** former) const noexcept = 0;
  virtual void leave(void* former) const noexcept = 0;

 protected:
  explicit Platform(DeviceType type) : type_(type) {}
  /// Finds the functions, and counts devices.
  void load();
  [[nodiscard]] virtual void* find(std::string_view call) const noexcept = 0;
  [[nodiscard]] virtual std::string error_name(int code) const = 0;

  DeviceType type_;
  Calls calls_;
  bool is_installed_ = false;
  int count_ = 0;  ///< number of devices; if 0, `error_` has the reason
  int process_ = system::process_id();
  std::string error_;
};

/// Makes a device's context current for its lifetime.
class InContext : NonCopyable {
 public:
  InContext(const Platform& platform, void* context) noexcept
      : platform_(platform), failed_(platform.enter(context, &former_)) {}
  ~InContext() {
    if (failed_ == 0) platform_.leave(former_);
  }
  /// The driver's error code; 0 for success.
  [[nodiscard]] int failed() const noexcept { return failed_; }

 private:
  const Platform& platform_;
  void* former_ = nullptr;
  int failed_;
};

[[nodiscard]] std::unique_ptr<Platform> open_cuda();
[[nodiscard]] std::unique_ptr<Platform> open_hip();

}  // namespace spiraltorch::rtc
