#include <atomic>
#include <mutex>

#include "backend/wgpu/native.hpp"
#include "runtime/library.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::wgpu {
namespace {

std::atomic<const Api*> opened{nullptr};

std::string version_text(std::uint32_t v) {
  return text(v >> 24U, '.', v >> 16U & 255U, '.', v >> 8U & 255U, '.', v & 255U);
}

// Fills the table; empty, or the name of the first symbol that is missing.
std::string fill(Api& api, const Library& library) {
  std::string missing;
  const auto get = [&](auto& slot, const char* symbol) {
    slot = library.function<std::remove_reference_t<decltype(slot)>>(symbol);
    if (slot == nullptr && missing.empty()) missing = symbol;
  };
#define SPIRALTORCH_WGPU(name) get(api.name, "wgpu" #name);
  SPIRALTORCH_WEBGPU_FUNCTIONS(SPIRALTORCH_WGPU)
#undef SPIRALTORCH_WGPU
  get(api.GetVersion, "wgpuGetVersion");
  get(api.InstanceEnumerateAdapters, "wgpuInstanceEnumerateAdapters");
  get(api.DevicePoll, "wgpuDevicePoll");
  get(api.QueueSubmitForIndex, "wgpuQueueSubmitForIndex");
  get(api.DeviceCreateShaderModuleTrusted, "wgpuDeviceCreateShaderModuleTrusted");
  return missing;
}

// The version is asked first: of another major version not even the structures are known.
std::string refusal(const Library& library, Api& api) {
  const auto version = library.function<std::uint32_t (*)()>("wgpuGetVersion");
  if (version == nullptr) return text(library.path, ": wgpuGetVersion is missing");
  if (version() >> 24U != kNativeMajor) {
    return text(library.path, ": got wgpu-native ", version_text(version()), ", expected version ",
                kNativeMajor);
  }
  const std::string missing = fill(api, library);
  return missing.empty() ? missing : text(library.path, ": ", missing, " is missing");
}

}  // namespace

const Api* open_api(std::string& reason) {
  if (const Api* ready = opened.load()) return ready;
  static std::mutex mutex;
  const std::lock_guard lock(mutex);
  if (const Api* ready = opened.load()) return ready;
  const Library library = open_library("libwgpu_native");
  if (!library) {
    reason = library.error;
    return nullptr;
  }
  static Api table;
  Api candidate;
  reason = refusal(library, candidate);
  if (!reason.empty()) return nullptr;
  table = candidate;
  opened.store(&table);
  return &table;
}

const Api& api() { return *opened.load(); }

std::string native_version() { return version_text(api().GetVersion()); }

}  // namespace spiraltorch::wgpu
