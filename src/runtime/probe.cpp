#include "spiraltorch/runtime/probe.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/strings.hpp"
#include "runtime/hip_runtime.hpp"
#include "runtime/library.hpp"
#include "spiraltorch/base/device_caps.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/runtime/backend.hpp"
#include "system/file.hpp"
#include "system/process.hpp"

namespace spiraltorch {
namespace {

// Each reads a version by a call that needs no initialised driver; empty where there is none.
using ReadVersion = std::string (*)(const Library&);

int one_number(const Library& library, const char* symbol) {
  const auto call = library.function<int (*)(int*)>(symbol);
  int version = 0;
  return call != nullptr && call(&version) == 0 ? version : 0;
}

std::string cuda_version(const Library& library) {
  const int version = one_number(library, "cuDriverGetVersion");
  return version == 0 ? std::string() : text(version / 1000, '.', version % 1000 / 10);
}

std::string nvrtc_version(const Library& library) {
  const auto call = library.function<int (*)(int*, int*)>("nvrtcVersion");
  int major = 0;
  int minor = 0;
  if (call == nullptr || call(&major, &minor) != 0) return {};
  return text(major, '.', minor);
}

std::string cublas_version(const Library& library) {
  const auto call = library.function<std::size_t (*)()>("cublasLtGetVersion");
  if (call == nullptr) return {};
  const std::size_t version = call();
  return text(version / 10000, '.', version / 100 % 100, '.', version % 100);
}

// NCCL_VERSION: major * 10^4 + minor * 10^2 + patch since 2.9; RCCL counts alike.
std::string nccl_version(const Library& library) {
  const int version = one_number(library, "ncclGetVersion");
  if (version == 0) return {};
  return text(version / 10000, '.', version / 100 % 100, '.', version % 100);
}

std::string hip_version(const Library& library) {
  return hip::version_text(one_number(library, "hipRuntimeGetVersion"));
}

std::string rocblas_version(const Library& library) {
  const auto call = library.function<int (*)(char*, std::size_t)>("rocblas_get_version_string");
  std::array<char, 128> version{};
  if (call == nullptr || call(version.data(), version.size()) != 0) return {};
  version.back() = '\0';
  return version.data();
}

std::string wgpu_version(const Library& library) {
  const auto call = library.function<std::uint32_t (*)()>("wgpuGetVersion");
  if (call == nullptr) return {};
  const std::uint32_t v = call();
  return text(v >> 24, '.', v >> 16 & 255U, '.', v >> 8 & 255U, '.', v & 255U);
}

LibraryStatus status(std::string name, ReadVersion read) {
  const Library library = open_library(name);
  if (!library) return {std::move(name), false, library.error};
  return {std::move(name), true, read(library)};
}

// Older ROCm has hipRTC's functions inside the runtime's library. hiprtcVersion says 9.0 in every
// release, so the version is the runtime's.
LibraryStatus hiprtc_status() {
  const Library own = open_library("libhiprtc");
  const Library runtime = open_library("libamdhip64");
  if (!own && runtime.find("hiprtcVersion") == nullptr) return {"libhiprtc", false, own.error};
  return {"libhiprtc", true, hip_version(runtime)};
}

// The run-time libraries of a kind of device, required ones first, opened to learn their versions.
std::vector<LibraryStatus> vendor_libraries(DeviceType type) {
  switch (type) {
    case DeviceType::cuda:
      return {status("libcuda", cuda_version), status("libnvrtc", nvrtc_version),
              status("libcublasLt", cublas_version), status("libnccl", nccl_version)};
    case DeviceType::hip:
      return {status("libamdhip64", hip_version), hiprtc_status(),
              status("librocblas", rocblas_version), status("librccl", nccl_version)};
    case DeviceType::wgpu:
      return {status("libwgpu_native", wgpu_version)};
    default:
      return {};
  }
}

std::string variable(const char* name) { return system::variable(name).value_or(""); }

bool installed_under(const std::string& root) {
  if (root.empty()) return false;
  for (const char* file :
       {"lib/libamdhip64.so", "lib/libhiprtc.so", "bin/hipcc", "bin/hipcc.exe"}) {
    std::error_code ignored;
    if (std::filesystem::exists(system::path_of(root) / file, ignored)) return true;
  }
  return false;
}

bool environment_says_available() {
  const std::string force = variable("SPIRALTORCH_FORCE_HIP");
  return force == "1" || force == "true" || force == "TRUE" ||
         installed_under(variable("ROCM_PATH")) || installed_under(variable("HIP_PATH"));
}

// All ASCII digits and within 32 bits.
std::optional<std::uint32_t> small_number(std::string_view digits) {
  std::uint32_t value = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), value);
  if (error != std::errc() || end != digits.data() + digits.size()) return {};
  return value;
}

// The variables of AMD's "GPU isolation techniques", and ROCM_VISIBLE_DEVICES.
// CUDA_VISIBLE_DEVICES is NVIDIA's as well and says nothing where ROCm isn't installed.
const char* visible_devices(bool installed) {
  for (const char* name : {"ROCM_VISIBLE_DEVICES", "ROCR_VISIBLE_DEVICES", "HIP_VISIBLE_DEVICES",
                           "GPU_DEVICE_ORDINAL", "CUDA_VISIBLE_DEVICES"}) {
    const char* list = std::getenv(name);
    if (list != nullptr && (installed || name != std::string_view("CUDA_VISIBLE_DEVICES"))) {
      return list;
    }
  }
  return nullptr;
}

std::vector<HipDevice> hinted_devices(bool installed) {
  const char* list = visible_devices(installed);
  std::vector<HipDevice> out;
  if (list == nullptr) return out;
  std::string_view rest = list;
  for (std::uint32_t position = 0;; ++position) {
    const auto comma = rest.find(',');
    if (const auto token = strip(rest.substr(0, comma)); !token.empty()) {
      out.push_back({small_number(token).value_or(position), text("ROCm-device-", token), false});
    }
    if (comma == std::string_view::npos) return out;
    rest.remove_prefix(comma + 1);
  }
}

HipProbe enumerate(const hip::Runtime& runtime) {
  HipProbe probe{.available = true, .initialized = true};
  const bool multi_node = static_cast<bool>(open_library("librccl"));
  for (int i = 0; i < runtime.count; ++i) {
    probe.devices.push_back(
        {static_cast<std::uint32_t>(i), hip::device_name(runtime, i), multi_node});
  }
  return probe;
}

// The runtime's own word on HIP, also in a build without kernels for it.
DeviceCaps describe_hip(DeviceId device) {
  const hip::Runtime runtime = hip::open_runtime();
  if (device.index < runtime.count) return hip::describe(runtime, device.index);
  DeviceCaps caps = template_caps(device);
  caps.error = runtime.count == 0
                   ? runtime.error
                   : text("no device ", device.index, ", ", runtime.count, " present");
  return caps;
}

DeviceCaps describe_only(DeviceId device) {
  const BackendInfo* backend = find_backend(device.type);
  if (backend == nullptr && device.type == DeviceType::hip) return describe_hip(device);
  DeviceStatus status = device_status(device);
  if (status.available) {
    try {
      DeviceCaps caps = backend->driver->describe(device.index);
      caps.device = device;
      caps.available = true;
      return caps;
    } catch (const Error& e) {  // there, but lost or not to be opened
      status.reason = e.what();
    }
  }
  DeviceCaps caps = template_caps(device);
  caps.error = status.reason;
  return caps;
}

int device_count(DeviceType type) {
  if (const BackendInfo* backend = find_backend(type)) return backend->driver->device_count();
  return type == DeviceType::hip ? hip::open_runtime().count : 0;
}

}  // namespace

DeviceCaps describe_device(DeviceId device) {
  DeviceCaps caps = describe_only(device);
  std::vector<LibraryStatus> all = vendor_libraries(device.type);
  for (const LibraryStatus& used : caps.libraries) {  // of several versions, the back end's choice
    const auto listed = std::ranges::find(all, used.name, &LibraryStatus::name);
    (listed == all.end() ? all.emplace_back() : *listed) = used;
  }
  caps.libraries = std::move(all);
  return caps;
}

DeviceCaps describe_device(std::string_view device) {
  const DeviceId wanted = requested_device("describe_device", device);
  if (!lacks_metal("describe_device", device)) return describe_device(wanted);
  DeviceCaps caps = template_caps(wanted);
  caps.libraries = vendor_libraries(wanted.type);
  caps.error = kNoMetal;
  return caps;
}

std::vector<DeviceId> available_devices() {
  std::vector<DeviceId> out;
  for (const DeviceType type :
       {DeviceType::cpu, DeviceType::wgpu, DeviceType::cuda, DeviceType::hip}) {
    for (int i = 0, count = device_count(type); i < count; ++i) {
      const DeviceId device{type, i};
      if (find_backend(type) == nullptr || device_status(device).available) out.push_back(device);
    }
  }
  return out;
}

HipProbe hip_probe() {
  const hip::Runtime runtime = hip::open_runtime();
  if (runtime.count > 0) return enumerate(runtime);
  HipProbe probe;
  probe.error = runtime.error;
  probe.available = environment_says_available();
  probe.devices = hinted_devices(probe.available);
  if (probe.devices.empty() && probe.available) probe.devices.push_back({0, "rocm-probe", false});
  probe.simulated = !probe.devices.empty();
  return probe;
}

}  // namespace spiraltorch
