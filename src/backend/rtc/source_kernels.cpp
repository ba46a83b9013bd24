// Kernels whose source comes from a binding. They run on the memory and streams of another library.
#include "backend/rtc/source_kernels.hpp"

#include <array>
#include <list>
#include <mutex>
#include <utility>

#include "backend/rtc/device.hpp"
#include "base/per_process.hpp"
#include "runtime/source_kernels.hpp"
#include "spiraltorch/base/error.hpp"

namespace spiraltorch::rtc {
namespace {

static_assert(detail::kSourceKernelBytes == gpu::kParamBytes);

class KernelOfBinding final : public detail::SourceKernel {
 public:
  KernelOfBinding(DeviceId device, detail::KernelSource source)
      : device_(device), source_(std::move(source)), shader_{source_.name, {source_.text}, true} {}

  void launch(void* stream, std::span<const std::byte> arguments,
              std::uint64_t workgroups) const override {
    // A launch allocates nothing, so the scope only selects the stream.
    const StreamScope scope(device_, stream, [](std::size_t) { return std::shared_ptr<void>(); });
    const std::array constants{gpu::Constant{"WG", source_.threads}};
    Device::get(device_, source_.name).dispatch(shader_, constants, {}, arguments, workgroups);
  }

 private:
  DeviceId device_;
  detail::KernelSource source_;
  gpu::Shader shader_;
};

// Shows whether a compiler that loads also compiles, and whether the driver accepts its code.
const gpu::Shader kEmptyKernel{
    "empty", {R"(extern "C" __global__ void spiraltorch_kernel(const Arguments) {})"}, true};

bool compiles_sources(DeviceId id) {
  if (!allows_native()) return false;
  try {
    Device& device = Device::get(id, "spiraltorch.torch");
    if (device.uses_native()) device.prepare(kEmptyKernel, {});
    return device.uses_native();
  } catch (const Error&) {  // the driver or the compiler is missing, or does not work
    return false;
  }
}

// A device identifies a compiled kernel by the address of its shader, so none is ever destroyed.
const detail::SourceKernel& add_kernel_of_binding(DeviceId device, detail::KernelSource source) {
  struct Kernels {
    ForkMutex mutex;
    std::list<KernelOfBinding> list;
  };
  static auto& all = *new Kernels;
  const std::lock_guard lock(all.mutex);
  return all.list.emplace_back(device, std::move(source));
}

constexpr SourceKernels kSourceKernels{compiles_sources, add_kernel_of_binding};

}  // namespace

void offer_source_kernels(DeviceType type) {
  offer_of<const SourceKernels*>(type) = &kSourceKernels;
}

}  // namespace spiraltorch::rtc
