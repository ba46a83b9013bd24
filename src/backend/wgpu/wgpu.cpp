#include <algorithm>
#include <string>

#include "backend/gpu/kernels.hpp"
#include "backend/gpu/task.hpp"
#include "backend/wgpu/device.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

int device_count() {
  std::string ignored;
  return static_cast<int>(wgpu::adapters(ignored).size());
}

std::string unavailable_reason() {
  std::string reason;
  static_cast<void>(wgpu::adapters(reason));
  return reason;
}

DeviceCaps describe(int index) {
  wgpu::Device& device = wgpu::Device::find(index, "describe_device");
  const wgpu::Adapter& adapter = device.adapter();
  DeviceCaps caps;
  caps.available = caps.queried = true;
  caps.lane_width = device.limits().subgroup_min;
  caps.max_workgroup = device.limits().max_workgroup;
  if (adapter.backend == WGPUBackendType_Metal) {
    // Metal grants its largest workgroups only to shaders that need few registers.
    caps.max_workgroup = std::min<std::int64_t>(caps.max_workgroup, 256);
  }
  caps.subgroup = device.limits().subgroups;
  caps.shared_bytes = device.limits().shared_bytes;
  caps.binding_bytes = static_cast<std::int64_t>(device.limits().binding_bytes);
  caps.name = adapter.name;
  caps.driver = text(wgpu::backend_text(adapter.backend), ", ", adapter.description,
                     "; wgpu-native ", wgpu::native_version());
  caps.arch = wgpu::adapter_text(adapter.type);
  return caps;
}

bool is_metal(int index) {
  std::string ignored;
  return wgpu::adapters(ignored)[static_cast<std::size_t>(index)].backend == WGPUBackendType_Metal;
}

gpu::Block& block(const void* native) {
  return *static_cast<gpu::Block*>(const_cast<void*>(native));
}

constexpr Driver kDriver{
    .device_count = device_count,
    .unavailable_reason = unavailable_reason,
    .describe = describe,
    .allocate = [](int index, std::size_t bytes) -> void* {
      return wgpu::Device::get(index, "allocate").allocate(bytes);
    },
    .release =
        [](int index, void* native, std::size_t) noexcept {
          wgpu::Device::opened(index).release(static_cast<gpu::Block*>(native));
        },
    .upload =
        [](int index, void* native, std::size_t offset, const void* from, std::size_t bytes) {
          wgpu::Device::get(index, "upload").upload(block(native), offset, from, bytes);
        },
    .download =
        [](int index, const void* native, std::size_t offset, void* to, std::size_t bytes) {
          wgpu::Device::get(index, "download").download(block(native), offset, to, bytes);
        },
    .copy =
        [](int index, const void* from, std::size_t from_offset, void* to, std::size_t to_offset,
           std::size_t bytes) {
          gpu::copy_block(wgpu::Device::get(index, "copy"), block(from), from_offset, block(to),
                          to_offset, bytes);
        },
    .synchronize = [](int index) { wgpu::Device::get(index, "synchronize").synchronize(); },
    .is_metal = is_metal,
    .free_unused = [](int index) { wgpu::Device::get(index, "free_unused_memory").free_unused(); },
};

}  // namespace

BackendInfo wgpu_backend() {
  gpu::Device::serve(DeviceType::wgpu, [](int index, std::string_view op) -> gpu::Device& {
    return wgpu::Device::get(index, op);
  });
  gpu::offer_fused_kernels(DeviceType::wgpu);
  return {DeviceType::wgpu, "wgpu", &gpu::kernels(), &kDriver};
}

}  // namespace spiraltorch
