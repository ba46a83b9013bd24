// A CUDA or HIP device: its memory, streams and compiled kernels.
#pragma once

#include <cstddef>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "backend/gpu/device.hpp"
#include "backend/gpu/pool.hpp"
#include "backend/rtc/blas.hpp"
#include "backend/rtc/compiler.hpp"
#include "backend/rtc/platform.hpp"
#include "spiraltorch/runtime/stream.hpp"

namespace spiraltorch::rtc {

/// False with SPIRALTORCH_NATIVE_KERNELS=0, which selects the portable kernels wherever they exist.
[[nodiscard]] bool allows_native();

/// Returns the size in bytes of the largest buffer that a kernel can fully address.
[[nodiscard]] std::uint64_t largest_buffer(const DeviceCaps& caps) noexcept;

/// The device address of a byte in a block.
[[nodiscard]] inline std::byte* address(const gpu::Block& block, std::uint64_t offset) {
  return static_cast<std::byte*>(block.slab->memory) + block.offset + offset;
}

/// A GPU under CUDA or HIP: its memory and its kernels. Work goes to the default stream, or to that
/// of a `StreamScope`. Opened at the first use and kept until the process ends.
class Device final : public gpu::Device {
 public:
  /// Returns the opened device. Throws a `device` error if it does not exist, or after a fork.
  static Device& get(DeviceId id, std::string_view op);
  /// A device that `get` has opened, even if it has failed since.
  static Device& opened(DeviceId id) noexcept;

  [[nodiscard]] const DeviceCaps& caps() const noexcept { return caps_; }
  /// Whether kernels may exchange and reduce values within warps of 32: NVIDIA from sm_80 on.
  [[nodiscard]] bool has_warps() const noexcept { return has_warps_; }
  /// Returns the value that `allows_native` had when the device was opened.
  [[nodiscard]] bool uses_native() const noexcept { return uses_native_; }

  [[nodiscard]] DeviceId id() const noexcept override { return id_; }
  [[nodiscard]] gpu::Block* allocate(std::uint64_t bytes) override;
  void release(gpu::Block* block) noexcept override;
  void upload(gpu::Block& to, std::uint64_t offset, const void* from, std::uint64_t bytes) override;
  void download(const gpu::Block& from, std::uint64_t offset, void* to,
                std::uint64_t bytes) override;
  void synchronize() override;
  void free_unused() override;
  void dispatch(const gpu::Shader& shader, std::span<const gpu::Constant> constants,
                std::span<const gpu::Binding> bindings, std::span<const std::byte> params,
                std::uint64_t workgroups) override;
  void dispatch_all(const gpu::Shader& shader, std::span<const gpu::Constant> constants,
                    std::span<const gpu::Dispatch> dispatches) override;
  /// Compiles and loads a kernel without launching it. Throws a `device` error if that fails.
  void prepare(const gpu::Shader& shader, std::span<const gpu::Constant> constants);
  /// Launches a cooperative kernel, whose workgroups run at once and may wait for each other.
  /// Returns false if the GPU, or this process's partition of it, cannot run one.
  [[nodiscard]] bool dispatch_together(const gpu::Shader& shader,
                                       std::span<const gpu::Constant> constants,
                                       std::span<const gpu::Binding> bindings,
                                       std::span<const std::byte> params, std::uint64_t workgroups);
  /// Enqueues a matrix product in the vendor's library. Returns false if no library supports it.
  [[nodiscard]] bool multiply(Gemm product);

  /// Wraps external memory in a block, which `memory` keeps alive.
  [[nodiscard]] gpu::Block* borrow(std::shared_ptr<void> memory, std::uint64_t bytes);
  void mark_exported(gpu::Block& block);
  /// Makes another stream wait for the work enqueued so far.
  void make_wait(void* other);

 private:
  friend class SecondStream;
  /// Holds the device's lock and makes its context current, for one call.
  class Turn {
   public:
    Turn(Device& device, std::string_view op);

   private:
    std::lock_guard<std::recursive_mutex> lock_;
    std::optional<InContext> in_;
  };
  struct Borrowed : gpu::Block {
    gpu::Slab own_slab;
    std::shared_ptr<void> owner;
    bool is_stream_ordered = false;  ///< the owner reuses it only after the stream's work
    void* event = nullptr;           ///< recorded on release, to mark the end of its use
  };
  /// If more borrowed memory than this awaits return to its owners, the host waits for the GPU.
  static constexpr std::uint64_t kMostDeferredBytes = std::uint64_t{256} << 20U;
  struct Kernel {
    void* function = nullptr;
    std::uint32_t threads = 0;
    std::uint32_t requested_bytes = 0;  ///< dynamic shared memory
  };
  static std::unique_ptr<Device> open(DeviceId id, std::string_view op);
  Device(DeviceId id, const Platform& platform, const Compiler& compiler, std::string_view op);
  const Kernel& kernel(const gpu::Shader& shader, std::span<const gpu::Constant> constants);
  void launch(std::string_view name, const Kernel& kernel, void* arguments,
              std::uint64_t workgroups);
  Kernel make_kernel(const gpu::Shader& shader, std::span<const gpu::Constant> constants);
  [[nodiscard]] std::string code_of(std::string_view name, const std::string& text);
  void* obtain(std::uint64_t bytes, std::string& reason);
  [[nodiscard]] void* stream() const noexcept;
  void check_size(std::string_view op, std::uint64_t bytes) const;
  void give_back(std::unique_ptr<Borrowed> block) noexcept;
  /// Returns borrowed blocks to their owners. The device's lock must not be held.
  void return_finished();
  /// Waits for all streams, then reuses the exported blocks. The device's lock must be held.
  void reclaim_exported();
  void wait(std::string_view op);
  /// Returns a copy that stays valid until an upload from it has ended, or null without room for
  /// it.
  [[nodiscard]] const void* staged(const void* from, std::uint64_t bytes);
  void shed(std::uint64_t most);
  /// Throws if a driver call returned an error. If the stream has failed too, the device is marked
  /// as lost.
  void check(std::string_view op, std::string_view call, int code);
  [[noreturn]] void refuse(std::string_view op, std::string_view call, int code) const;
  void check_health(std::string_view op) const;  ///< throws if the device is lost; needs the lock

  DeviceId id_;
  const Platform& platform_;
  const Compiler& compiler_;
  DeviceCaps caps_;
  bool has_warps_ = false;
  bool uses_native_ = true;
  int process_;
  std::recursive_mutex mutex_;
  void* context_ = nullptr;
  void* event_ = nullptr;  ///< used by `make_wait`
  std::unique_ptr<gpu::Pool> pool_;
  std::list<std::unique_ptr<Borrowed>> returning_;  ///< released, oldest first
  std::uint64_t returning_bytes_ = 0;
  std::vector<gpu::Block*> exported_;  ///< released, but other streams may still use them
  std::uint64_t exported_bytes_ = 0;
  std::optional<std::unique_ptr<Blas>> blas_;  ///< set after the first search for the library
  std::vector<std::byte> staging_;
  std::optional<std::byte*>
      pinned_;                     ///< set at the first large upload; null if the driver has none
  std::uint64_t pinned_used_ = 0;  ///< by the uploads since the last wait for the default stream
  std::optional<DriverFailure> lost_;  ///< why the GPU can no longer be used
  std::unordered_map<gpu::KernelKey, Kernel, gpu::KernelKeyHash> kernels_;
};

}  // namespace spiraltorch::rtc
