// Running on the streams of other CUDA and HIP libraries.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/device.hpp"
#include "spiraltorch/runtime/buffer.hpp"

/// Interoperation with other CUDA and HIP libraries. Operations run on the legacy default stream. A
/// stream is a `cudaStream_t` or a `hipStream_t`, and null is the default stream.
namespace spiraltorch {

/// Makes future work on `stream` wait for the operations enqueued on `device` so far. The host does
/// not wait. Throws `DeviceError` unless `device` is a CUDA or HIP device.
SPIRALTORCH_API void make_stream_wait(DeviceId device, void* stream);

/// Returns the address of a buffer's first byte on the host, or on its CUDA or HIP device; null on
/// WebGPU.
[[nodiscard]] SPIRALTORCH_API void* address_of(const Buffer& buffer);

/// A scope in which this thread's operations on `device` run on another library's stream, in memory
/// from that library's allocator. They are not synchronised with other streams, so use only tensors
/// that are created or adopted inside the scope.
///
/// @code
///   const StreamScope scope(device, stream, [stream](std::size_t bytes) {
///     void* memory = nullptr;
///     cudaMallocAsync(&memory, bytes, stream);
///     return std::shared_ptr<void>(memory, [stream](void* p) { cudaFreeAsync(p, stream); });
///   });
///   const RankResult best = topk(from_dlpack(scores), 10);
/// @endcode
class SPIRALTORCH_API StreamScope {
 public:
  /// Returns device memory aligned to 256 bytes. The memory is released while work on it is
  /// pending, so the allocator must reuse it in stream order.
  using Allocate = std::function<std::shared_ptr<void>(std::size_t bytes)>;

  /// Throws `DeviceError` unless `device` is a CUDA or HIP device.
  [[nodiscard]] StreamScope(DeviceId device, void* stream, Allocate allocate);
  ~StreamScope();
  StreamScope(const StreamScope&) = delete;
  StreamScope& operator=(const StreamScope&) = delete;

  /// Returns this thread's innermost scope for the device, or null.
  [[nodiscard]] static const StreamScope* current(DeviceId device) noexcept;
  [[nodiscard]] void* stream() const noexcept { return stream_; }
  /// Allocates device memory with the scope's allocator. Throws `OutOfMemory` if that returns null.
  [[nodiscard]] std::shared_ptr<void> allocate(std::size_t bytes) const;

 private:
  DeviceId device_;
  void* stream_;
  Allocate allocate_;
  const StreamScope* outer_;
};

}  // namespace spiraltorch
