// The CUDA and HIP back ends: the shared GPU kernels, compiled at run time.
#include "backend/gpu/kernels.hpp"
#include "backend/gpu/task.hpp"
#include "backend/rtc/compiler.hpp"
#include "backend/rtc/device.hpp"
#include "backend/rtc/own_kernels.hpp"
#include "backend/rtc/source_kernels.hpp"
#include "rank/native_layout.hpp"
#include "runtime/device_fit.hpp"
#include "spiraltorch/base/error.hpp"

namespace spiraltorch {
namespace {

gpu::Block& block(const void* native) {
  return *static_cast<gpu::Block*>(const_cast<void*>(native));
}

int device_count(DeviceType type) {
  std::string ignored;
  const rtc::Platform* platform = rtc::Platform::find(type, ignored);
  return platform == nullptr ? 0 : platform->count();
}

std::string obstacle(DeviceId id) {
  std::string reason;
  const rtc::Platform* platform = rtc::Platform::find(id.type, reason);
  if (platform != nullptr) (void)rtc::Compiler::find(*platform, id, reason);
  return reason;
}

DeviceCaps describe(DeviceId id) {
  std::string reason;
  const rtc::Platform* platform = rtc::Platform::find(id.type, reason);
  const auto* compiler = platform == nullptr ? nullptr : rtc::Compiler::find(*platform, id, reason);
  if (compiler == nullptr) fail(Errc::device, "describe_device", reason);
  DeviceCaps caps = platform->describe(id.index);
  if (id.type == DeviceType::cuda)
    caps.libraries.push_back({"libnvrtc", true, compiler->version()});
  caps.binding_bytes = static_cast<std::int64_t>(rtc::largest_buffer(caps));
  if (!rtc::allows_native()) {
    caps.libraries.push_back({ranking::kNativeKernels, false, "off: SPIRALTORCH_NATIVE_KERNELS=0"});
  }
  return caps;
}

template <DeviceType kType>
constexpr Driver kDriver{
    .device_count = [] { return device_count(kType); },
    .unavailable_reason = [] { return obstacle({kType, 0}); },
    .describe = [](int index) { return describe({kType, index}); },
    .allocate = [](int index, std::size_t bytes) -> void* {
      return rtc::Device::get({kType, index}, "allocate").allocate(bytes);
    },
    .release =
        [](int index, void* native, std::size_t) noexcept {
          rtc::Device::opened({kType, index}).release(static_cast<gpu::Block*>(native));
        },
    .upload =
        [](int index, void* native, std::size_t offset, const void* from, std::size_t bytes) {
          rtc::Device::get({kType, index}, "upload").upload(block(native), offset, from, bytes);
        },
    .download =
        [](int index, const void* native, std::size_t offset, void* to, std::size_t bytes) {
          rtc::Device::get({kType, index}, "download").download(block(native), offset, to, bytes);
        },
    .copy =
        [](int index, const void* from, std::size_t from_offset, void* to, std::size_t to_offset,
           std::size_t bytes) {
          gpu::copy_block(rtc::Device::get({kType, index}, "copy"), block(from), from_offset,
                          block(to), to_offset, bytes);
        },
    .synchronize = [](int index) { rtc::Device::get({kType, index}, "synchronize").synchronize(); },
    .free_unused =
        [](int index) { rtc::Device::get({kType, index}, "free_unused_memory").free_unused(); },
};

// The shared GPU kernels, plus the native ones of CUDA and HIP.
const KernelTable& kernels() {
  static const KernelTable table = [] {
    KernelTable all = gpu::kernels();
    rtc::register_embed_pools(all);
    rtc::register_embed_ranks(all);
    rtc::register_normal_numbers(all);
    rtc::register_products(all);
    rtc::register_rank(all);
    return all;
  }();
  return table;
}

template <DeviceType kType>
BackendInfo backend(std::string_view name) {
  gpu::Device::serve(kType, [](int index, std::string_view op) -> gpu::Device& {
    return rtc::Device::get({kType, index}, op);
  });
  if (kType == DeviceType::cuda) rtc::offer_dense_steps(kType);
  gpu::offer_fused_kernels(kType);
  rtc::offer_distance_epoch(kType);
  rtc::offer_sharing(kType);
  rtc::offer_side_stream(kType);
  rtc::offer_source_kernels(kType);
  offer_of<DeviceObstacle>(kType) = obstacle;
  return {kType, name, &kernels(), &kDriver<kType>};
}

}  // namespace

BackendInfo cuda_backend() { return backend<DeviceType::cuda>("cuda"); }
BackendInfo hip_backend() { return backend<DeviceType::hip>("hip"); }

}  // namespace spiraltorch
