// Kernels in CUDA C++ whose source comes from a binding to another tensor library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/device.hpp"

/// Not part of the stable API: the caller owns all memory, and checks all shapes.
namespace spiraltorch::detail {

/// The largest size in bytes of a kernel's arguments.
inline constexpr std::size_t kSourceKernelBytes = 240;

/// The source of a kernel, which is compiled after src/backend/rtc/prelude.cuh. It defines the
/// function `spiraltorch_kernel`, whose one parameter is a struct. The struct's first 64 bytes are
/// reserved, and the arguments follow them. A profiler shows it as `spiraltorch_kernel_NAME`.
struct KernelSource {
  std::string name;
  std::string text;
  std::int64_t threads = 0;  ///< per workgroup
};

/// A kernel of one CUDA or HIP device. It is compiled at its first launch.
class SPIRALTORCH_API SourceKernel {
 public:
  SourceKernel() = default;
  SourceKernel(const SourceKernel&) = delete;
  SourceKernel& operator=(const SourceKernel&) = delete;
  virtual ~SourceKernel() = default;

  /// Enqueues the kernel on a `cudaStream_t` or a `hipStream_t`, and does not wait.
  virtual void launch(void* stream, std::span<const std::byte> arguments,
                      std::uint64_t workgroups) const = 0;
};

/// Returns whether this device can run such kernels. It cannot without a run-time compiler that
/// works, or with SPIRALTORCH_NATIVE_KERNELS=0.
[[nodiscard]] SPIRALTORCH_API bool runs_source_kernels(DeviceId device);

/// Returns a new kernel, which lives until the process ends.
[[nodiscard]] SPIRALTORCH_API const SourceKernel& add_source_kernel(DeviceId device,
                                                                    KernelSource source);

}  // namespace spiraltorch::detail
