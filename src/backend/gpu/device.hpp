#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "spiraltorch/base/device.hpp"

// What a card is to kernels. WebGPU, CUDA and HIP each have a class of their own beneath.
namespace spiraltorch::gpu {

/// What kernels may count on.
struct Limits {
  std::uint32_t max_workgroup = 256;        ///< threads
  std::uint32_t shared_bytes = 16384;       ///< workgroup memory
  bool subgroups = false;                   ///< subgroup operations exist
  std::uint32_t subgroup_min = 1;           ///< threads of a small kernel's subgroup; others differ
  std::uint64_t binding_bytes = 134217728;  ///< of one storage binding
  std::uint64_t buffer_bytes = 268435456;   ///< of one buffer
  std::uint32_t max_groups = 65535;         ///< workgroups in x, in y and in z
  bool doubles = false;                     ///< geometry computes in double, not in pairs
  std::uint32_t tiles_from = 0;             ///< entries from which the ball has tiles; 0: never
};

/// A kernel's text in WGSL: library parts first. Its address is the key under which the compiled
/// kernel is kept, so it is static.
struct Shader {
  std::string_view name;
  std::vector<std::string_view> parts;
  bool is_native = false;  ///< in CUDA C++, for CUDA and HIP alone
};

/// A constant in front of a shader's text: `const NAME: u32 = 5u;`. Part of the kernel's key.
struct Constant {
  std::string_view name;
  std::int64_t value;
};

inline constexpr std::size_t kMaxBindings = 8;
inline constexpr std::size_t kMaxConstants = 9;
inline constexpr std::size_t kParamBytes = 240;

/// Memory that the driver gave, and the use of the blocks cut from it.
struct Slab {
  void* memory = nullptr;  ///< WebGPU: a buffer's handle; CUDA and HIP: an address
  std::uint64_t bytes = 0;
  std::size_t live = 0;          ///< blocks in use
  std::uint64_t last_batch = 0;  ///< the last batch of work that uses a released block
  std::uint64_t idle_since = 0;  ///< counts releases
};

/// A piece of device memory: what a `Buffer` holds.
struct Block {
  std::uint64_t capacity = 0;  ///< bytes
  Slab* slab = nullptr;
  std::uint64_t offset = 0;  ///< within the slab; a multiple of 256
  std::uint64_t last_batch =
      0;                     ///< the last batch of work that uses it, where work goes in batches
  bool is_borrowed = false;  ///< lies in another library's memory, not in the pool
  bool is_exported = false;  ///< another library may use it
};

/// A range of a block as a kernel sees it.
struct Binding {
  Block* block = nullptr;
  std::uint64_t offset = 0;  ///< within the block; a multiple of 256
  std::uint64_t bytes = 0;
  bool operator==(const Binding&) const = default;
};

/// One card with its memory and its queue, which runs in order. Opened at the first use and kept
/// until the process ends. Calls of several threads are serialised.
class Device {
 public:
  Device() = default;
  Device(const Device&) = delete;
  Device& operator=(const Device&) = delete;

  /// The device of a type that `serve` has named; throws `device` where it cannot be used.
  [[nodiscard]] static Device& get(DeviceId id, std::string_view op);
  using Find = Device& (*)(int index, std::string_view op);
  /// Says how devices of a type are found.
  static void serve(DeviceType type, Find find) noexcept;

  [[nodiscard]] const Limits& limits() const noexcept { return limits_; }
  [[nodiscard]] virtual DeviceId id() const noexcept = 0;
  /// Throws `out_of_memory`.
  [[nodiscard]] virtual Block* allocate(std::uint64_t bytes) = 0;
  /// The queue runs in order, so work on the block may still be pending.
  virtual void release(Block* block) noexcept = 0;
  virtual void upload(Block& to, std::uint64_t offset, const void* from, std::uint64_t bytes) = 0;
  virtual void download(const Block& from, std::uint64_t offset, void* to, std::uint64_t bytes) = 0;
  virtual void synchronize() = 0;
  /// Waits, and gives memory that lies unused back to the driver.
  virtual void free_unused() = 0;
  /// Enqueues one dispatch. Workgroups are numbered through x, then y, then z.
  virtual void dispatch(const Shader& shader, std::span<const Constant> constants,
                        std::span<const Binding> bindings, std::span<const std::byte> params,
                        std::uint64_t workgroups) = 0;

  /// Replaces what it measured or was told: for tests, and never beyond what it can do.
  void pretend(const Limits& limits) noexcept { limits_ = limits; }

 protected:
  ~Device() = default;
  Limits limits_;
};

/// Workgroups in x, y and z, at most `most` in each; the kernel ignores those beyond `count`.
[[nodiscard]] std::array<std::uint32_t, 3> spread(std::uint64_t count, std::uint64_t most);

}  // namespace spiraltorch::gpu
