// The CUDA-specific part of the driver interface. Constants are those of cuda.h, which the ABI
// fixes.
#include <array>

#include "backend/rtc/platform.hpp"
#include "runtime/library.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::rtc {
namespace {

enum Attribute : int {
  kMaxThreads = 1,
  kSharedMemory = 8,
  kWarpSize = 10,
  kMultiprocessors = 16,
  kCacheBytes = 38,
  kMajor = 75,
  kMinor = 76,
  kSharedMemoryOptIn = 97,
};

class Cuda final : public Platform {
 public:
  Cuda() : Platform(DeviceType::cuda), library_(open_library("libcuda")) {
    is_installed_ = static_cast<bool>(library_);
    if (!is_installed_) {
      error_ = text("libcuda: ", library_.error);
      return;
    }
    error_name_ = library_.function<int (*)(int, const char**)>("cuGetErrorName");
    retain_ = library_.function<int (*)(void**, int)>("cuDevicePrimaryCtxRetain");
    push_ = library_.function<int (*)(void*)>("cuCtxPushCurrent_v2");
    pop_ = library_.function<int (*)(void**)>("cuCtxPopCurrent_v2");
    if (retain_ == nullptr || push_ == nullptr || pop_ == nullptr) {
      error_ = text(library_.path, ": no function cuDevicePrimaryCtxRetain");
      return;
    }
    calls_.run_together.set(find("run_together"));
    calls_.set_attribute.set(find("set_attribute"));
    load();
  }

  DeviceCaps describe(int index) const override {
    DeviceCaps caps = template_caps({DeviceType::cuda, index});
    caps.available = caps.queried = true;
    int device = 0;
    if (calls_.device(&device, index) != 0) return caps;
    const auto read = [&](Attribute which, std::int64_t& number) {
      int value = 0;
      if (calls_.attribute(&value, which, device) == 0 && value > 0) number = value;
    };
    read(kMaxThreads, caps.max_workgroup);
    read(kWarpSize, caps.lane_width);
    read(kSharedMemory, caps.shared_bytes);
    read(kSharedMemoryOptIn, caps.shared_bytes);
    read(kMultiprocessors, caps.compute_units);
    read(kCacheBytes, caps.cache_bytes);
    std::int64_t major = 0, minor = 0;
    read(kMajor, major);
    read(kMinor, minor);
    caps.arch = text("sm_", major, minor);
    std::size_t bytes = 0;
    if (calls_.total_memory(&bytes, device) == 0) {
      caps.memory_bytes = static_cast<std::int64_t>(bytes);
    }
    std::array<char, 256> name{};
    if (calls_.device_name(name.data(), static_cast<int>(name.size()) - 1, device) == 0) {
      caps.name = name.data();
    }
    int version = 0;
    if (calls_.driver_version(&version) == 0) {
      caps.driver = text("CUDA ", version / 1000, '.', version % 1000 / 10);
    }
    return caps;
  }

  int open(int index, void** context) const override {
    int device = 0;
    const int code = calls_.device(&device, index);
    return code != 0 ? code : retain_(context, device);
  }
  int enter(void* context, void**) const noexcept override { return push_(context); }
  void leave(void*) const noexcept override {
    void* ours = nullptr;
    pop_(&ours);
  }

 private:
  void* find(std::string_view call) const noexcept override {
    return library_.find(name_of(call).data());
  }
  std::string error_name(int code) const override {
    const char* name = nullptr;
    if (error_name_ == nullptr || error_name_(code, &name) != 0 || name == nullptr) return {};
    return name;
  }

  Library library_;
  int (*error_name_)(int, const char**) = nullptr;
  int (*retain_)(void**, int) = nullptr;
  int (*push_)(void*) = nullptr;
  int (*pop_)(void**) = nullptr;
};

}  // namespace

std::unique_ptr<Platform> open_cuda() { return std::make_unique<Cuda>(); }

}  // namespace spiraltorch::rtc
