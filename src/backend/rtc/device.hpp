#pragma once

#include <cstddef>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "backend/gpu/device.hpp"
#include "backend/gpu/kernel_key.hpp"
#include "backend/gpu/pool.hpp"
#include "backend/rtc/blas.hpp"
#include "backend/rtc/compiler.hpp"
#include "backend/rtc/platform.hpp"

namespace spiraltorch::rtc {

/// False with SPIRALTORCH_NATIVE_KERNELS=0: translated kernels run wherever there are some.
[[nodiscard]] bool allows_native();

/// Bytes of the largest buffer, which a kernel can address whole.
[[nodiscard]] std::uint64_t largest_buffer(const DeviceCaps& caps) noexcept;

/// Where a byte of a block lies on the card.
[[nodiscard]] inline std::byte* address(const gpu::Block& block, std::uint64_t offset) {
  return static_cast<std::byte*>(block.slab->memory) + block.offset + offset;
}

/// A card under CUDA or HIP: one stream, its memory and its kernels. Opened at the first use and
/// kept until the process ends.
class Device final : public gpu::Device {
 public:
  /// Throws `device` where there is none, and after a fork.
  static Device& get(DeviceId id, std::string_view op);
  /// One that `get` has opened, whatever became of it.
  static Device& opened(DeviceId id) noexcept;

  [[nodiscard]] const DeviceCaps& caps() const noexcept { return caps_; }
  /// Whether kernels may exchange and reduce values within warps of 32: NVIDIA from sm_80 on.
  [[nodiscard]] bool has_warps() const noexcept { return has_warps_; }
  /// What `allows_native` said when the device was opened.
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
  /// A dispatch whose workgroups all run at once, and may wait for each other. False where the card
  /// or its share for this process cannot do that.
  [[nodiscard]] bool dispatch_together(const gpu::Shader& shader,
                                       std::span<const gpu::Constant> constants,
                                       std::span<const gpu::Binding> bindings,
                                       std::span<const std::byte> params, std::uint64_t workgroups);
  /// Enqueues a product by the vendor's library. False without one that serves it.
  [[nodiscard]] bool multiply(Gemm product);

 private:
  friend class SecondStream;
  class Turn;
  struct Kernel {
    void* function = nullptr;
    std::uint32_t threads = 0;
  };
  static std::unique_ptr<Device> open(DeviceId id, std::string_view op);
  Device(DeviceId id, const Platform& platform, const Compiler& compiler, std::string_view op);
  const Kernel& kernel(const gpu::Shader& shader, std::span<const gpu::Constant> constants);
  Kernel make_kernel(const gpu::Shader& shader, std::span<const gpu::Constant> constants);
  [[nodiscard]] std::string code_of(std::string_view name, const std::string& text);
  void* obtain(std::uint64_t bytes, std::string& reason);
  void wait(std::string_view op);
  void shed(std::uint64_t most);
  /// Throws what a call has met. A card whose stream fails as well is lost for good.
  void check(std::string_view op, std::string_view call, int code);
  [[noreturn]] void refuse(std::string_view op, std::string_view call, int code) const;
  void check_health(std::string_view op) const;  ///< within its lock

  DeviceId id_;
  const Platform& platform_;
  const Compiler& compiler_;
  DeviceCaps caps_;
  bool has_warps_ = false;
  bool uses_native_ = true;
  int process_;
  std::recursive_mutex mutex_;
  void* context_ = nullptr;
  void* stream_ = nullptr;
  std::unique_ptr<gpu::Pool> pool_;
  std::optional<std::unique_ptr<Blas>> blas_;  ///< once it was looked for
  std::vector<std::byte> staging_;
  std::optional<DriverFailure> lost_;  ///< why the card cannot be used any more
  std::unordered_map<gpu::KernelKey, Kernel, gpu::KernelKeyHash> kernels_;
};

}  // namespace spiraltorch::rtc
