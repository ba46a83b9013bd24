// The HIP-specific part of the driver interface. HIP has no contexts, only a current device per
// thread.

#include "backend/rtc/platform.hpp"
#include "runtime/hip_runtime.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::rtc {
namespace {

class Hip final : public Platform {
 public:
  Hip() : Platform(DeviceType::hip), runtime_(hip::open_runtime()) {
    is_installed_ = static_cast<bool>(runtime_.library);
    error_ = runtime_.error;
    if (!error_.empty()) return;
    get_device_.set(runtime_.library.find("hipGetDevice"), Hip::find("clear_error"));
    set_device_.set(runtime_.library.find("hipSetDevice"), Hip::find("clear_error"));
    if (!get_device_ || !set_device_) {
      error_ = text(runtime_.library.path, ": no function hipSetDevice");
      return;
    }
    load();
  }

  DeviceCaps describe(int index) const override { return hip::describe(runtime_, index); }

  // A "context" is an address that encodes the device's number.
  int open(int index, void** context) const override {
    *context = as_pointer(index);
    return 0;
  }
  int enter(void* context, void** former) const noexcept override {
    int now = 0;
    if (const int code = get_device_(&now); code != 0) return code;
    *former = as_pointer(now);
    return set_device_(as_index(context));
  }
  void leave(void* former) const noexcept override { set_device_(as_index(former)); }

 private:
  static void* as_pointer(int index) noexcept { return positions + index; }
  static int as_index(void* pointer) noexcept {
    return static_cast<int>(static_cast<char*>(pointer) - positions);
  }
  static inline char positions[256];  // one per device
  void* find(std::string_view call) const noexcept override {
    return runtime_.library.find(name_of(call).data());
  }
  std::string error_name(int code) const override {
    const char* name = runtime_.error_name == nullptr ? nullptr : runtime_.error_name(code);
    return name == nullptr ? std::string() : std::string(name);
  }

  hip::Runtime runtime_;
  DriverCall<int(int*)> get_device_;
  DriverCall<int(int)> set_device_;
};

}  // namespace

std::unique_ptr<Platform> open_hip() { return std::make_unique<Hip>(); }

}  // namespace spiraltorch::rtc
