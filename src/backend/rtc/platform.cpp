#include "backend/rtc/platform.hpp"

#include <chrono>
#include <map>
#include <mutex>

#include "base/per_process.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::rtc {
namespace {

// The name of each call in CUDA and in HIP.
const std::map<std::string_view, std::pair<const char*, const char*>> kVendorNames{
    {"init", {"cuInit", "hipInit"}},
    {"device_count", {"cuDeviceGetCount", "hipGetDeviceCount"}},
    {"device", {"cuDeviceGet", "hipDeviceGet"}},
    {"device_name", {"cuDeviceGetName", "hipDeviceGetName"}},
    {"total_memory", {"cuDeviceTotalMem_v2", "hipDeviceTotalMem"}},
    {"attribute", {"cuDeviceGetAttribute", "hipDeviceGetAttribute"}},
    {"driver_version", {"cuDriverGetVersion", "hipDriverGetVersion"}},
    {"create_stream", {"cuStreamCreate", "hipStreamCreateWithFlags"}},
    {"wait", {"cuStreamSynchronize", "hipStreamSynchronize"}},
    {"wait_device", {"cuCtxSynchronize", "hipDeviceSynchronize"}},
    {"query", {"cuStreamQuery", "hipStreamQuery"}},
    {"destroy_stream", {"cuStreamDestroy_v2", "hipStreamDestroy"}},
    {"create_event", {"cuEventCreate", "hipEventCreateWithFlags"}},
    {"record", {"cuEventRecord", "hipEventRecord"}},
    {"follow", {"cuStreamWaitEvent", "hipStreamWaitEvent"}},
    {"query_event", {"cuEventQuery", "hipEventQuery"}},
    {"wait_event", {"cuEventSynchronize", "hipEventSynchronize"}},
    {"destroy_event", {"cuEventDestroy_v2", "hipEventDestroy"}},
    {"allocate", {"cuMemAlloc_v2", "hipMalloc"}},
    {"release", {"cuMemFree_v2", "hipFree"}},
    {"allocate_pinned", {"cuMemHostAlloc", "hipHostMalloc"}},
    {"upload", {"cuMemcpyHtoDAsync_v2", "hipMemcpyHtoDAsync"}},
    {"download", {"cuMemcpyDtoHAsync_v2", "hipMemcpyDtoHAsync"}},
    {"load", {"cuModuleLoadData", "hipModuleLoadData"}},
    {"function", {"cuModuleGetFunction", "hipModuleGetFunction"}},
    {"run", {"cuLaunchKernel", "hipModuleLaunchKernel"}},
    {"run_together", {"cuLaunchCooperativeKernel", "run_together"}},
    {"set_attribute", {"cuFuncSetAttribute", "set_attribute"}},
    {"clear_error", {"clear_error", "hipGetLastError"}},
    {"open", {"cuDevicePrimaryCtxRetain", "open"}},
    {"enter", {"cuCtxPushCurrent", "hipSetDevice"}},
};

// Caches the fact that a driver is not installed, since the search dominates the cost of a new
// session. The search is repeated after a second, or when the environment variable changes.
class Absence {
 public:
  explicit Absence(const char* variable) : variable_(variable) {}
  [[nodiscard]] bool holds() const { return Clock::now() < until_ && wanted() == wanted_; }
  [[nodiscard]] const std::string& reason() const { return reason_; }
  void note(const std::string& reason) {
    reason_ = reason;
    wanted_ = wanted();
    until_ = Clock::now() + std::chrono::seconds(1);
  }

 private:
  using Clock = std::chrono::steady_clock;
  [[nodiscard]] std::string wanted() const { return system::variable(variable_).value_or(""); }
  const char* variable_;
  std::string wanted_;
  std::string reason_;
  Clock::time_point until_{};
};

}  // namespace

// The driver is never closed, because static destructors may still release buffers.
const Platform* Platform::find(DeviceType type, std::string& reason) {
  struct Found {
    ForkMutex mutex;
    std::unique_ptr<Platform> cuda, hip;
    Absence no_cuda{"SPIRALTORCH_LIB_CUDA"}, no_hip{"SPIRALTORCH_LIB_AMDHIP64"};
  };
  static auto& all = *new Found;
  const std::lock_guard lock(all.mutex);
  const bool is_hip = type == DeviceType::hip;
  std::unique_ptr<Platform>& known = is_hip ? all.hip : all.cuda;
  if (known != nullptr && known->process_ != system::process_id()) {
    reason = "a forked process, whose parent had opened the driver";
    return nullptr;
  }
  if (known != nullptr) return known.get();
  Absence& absence = is_hip ? all.no_hip : all.no_cuda;
  if (absence.holds()) {
    reason = absence.reason();
    return nullptr;
  }
  std::unique_ptr<Platform> opened = is_hip ? open_hip() : open_cuda();
  if (opened->count_ == 0) {
    reason = opened->error_;
    if (!opened->is_installed_) absence.note(reason);
    return nullptr;
  }
  known = std::move(opened);
  return known.get();
}

std::string words_of(const DriverFailure& failure) {
  const std::string& name = failure.status_name;
  return text(failure.call, ": ", name.empty() ? "error" : name, " (", failure.status.value_or(0),
              ')');
}

std::string_view Platform::name_of(std::string_view call) const noexcept {
  const auto found = kVendorNames.find(call);
  if (found == kVendorNames.end()) return call;
  return type_ == DeviceType::hip ? found->second.second : found->second.first;
}

void Platform::load() {
  void* const clear_error = type_ == DeviceType::hip ? find("clear_error") : nullptr;
  calls_.clear_error.set(clear_error);
  calls_.allocate_pinned.set(find("allocate_pinned"), clear_error);
  const auto take = [this, clear_error](std::string_view call, auto& function) {
    function.set(find(call), clear_error);
    if (!function && error_.empty()) {
      error_ = text("no function ", name_of(call), ", expected a newer driver");
    }
  };
  take("init", calls_.init);
  take("device_count", calls_.device_count);
  take("device", calls_.device);
  take("device_name", calls_.device_name);
  take("total_memory", calls_.total_memory);
  take("attribute", calls_.attribute);
  take("driver_version", calls_.driver_version);
  take("create_stream", calls_.create_stream);
  take("wait", calls_.wait);
  take("wait_device", calls_.wait_device);
  take("query", calls_.query);
  take("destroy_stream", calls_.destroy_stream);
  take("create_event", calls_.create_event);
  take("record", calls_.record);
  take("follow", calls_.follow);
  take("query_event", calls_.query_event);
  take("wait_event", calls_.wait_event);
  take("destroy_event", calls_.destroy_event);
  take("allocate", calls_.allocate);
  take("release", calls_.release);
  take("upload", calls_.upload);
  take("download", calls_.download);
  take("load", calls_.load);
  take("function", calls_.function);
  take("run", calls_.run);
  if (!error_.empty()) return;
  if (const int code = calls_.init(0); code != 0) {
    error_ = failed("init", code);
  } else if (const int refused = calls_.device_count(&count_); refused != 0) {
    error_ = failed("device_count", refused);
  } else if (count_ <= 0) {
    error_ = text(name_of("device_count"), ": no device");
  }
  if (!error_.empty()) count_ = 0;
}

}  // namespace spiraltorch::rtc
