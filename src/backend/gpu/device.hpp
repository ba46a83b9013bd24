// The interface of a GPU as kernels see it. The WebGPU and CUDA/HIP back ends implement it.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "base/non_copyable.hpp"
#include "spiraltorch/base/device.hpp"

namespace spiraltorch::gpu {

/// The limits and features of a GPU that kernels may rely on.
struct Limits {
  std::uint32_t max_workgroup = 256;        ///< threads per workgroup
  std::uint32_t shared_bytes = 16384;       ///< bytes of workgroup memory
  bool subgroups = false;                   ///< subgroup operations exist
  std::uint32_t subgroup_min = 1;           ///< the subgroup size of a small kernel; it may vary
  std::uint64_t binding_bytes = 134217728;  ///< largest storage binding
  std::uint64_t buffer_bytes = 268435456;   ///< largest buffer
  std::uint32_t max_groups = 65535;         ///< workgroups in x, in y and in z
  bool doubles = false;                     ///< geometry uses double instead of float32 pairs
  /// The number of elements from which the ball's kernels are tiled; 0 disables tiling.
  std::uint32_t tiles_from = 0;
};

/// A kernel's source, with its library parts first. Its address is the key of the compiled kernel's
/// cache, so it must be static.
struct Shader {
  std::string_view name;
  std::vector<std::string_view> parts;
  bool is_native = false;    ///< written in CUDA C++, so only for CUDA and HIP
  std::string_view stage{};  ///< tells the kernels of one operation apart in a profiler
};

/// A compile-time constant, prepended to the source as `const NAME: u32 = 5u;`. Part of the
/// kernel's key.
struct Constant {
  std::string_view name;
  std::int64_t value;
};

inline constexpr std::size_t kMaxBindings = 8;
inline constexpr std::size_t kMaxConstants = 9;
inline constexpr std::size_t kParamBytes = 240;

/// One allocation from the driver, from which blocks are cut.
struct Slab {
  void* memory = nullptr;  ///< WebGPU: a buffer's handle; CUDA and HIP: an address
  std::uint64_t bytes = 0;
  std::size_t live = 0;          ///< blocks in use
  std::uint64_t last_batch = 0;  ///< the last batch of work that uses a released block
  std::uint64_t idle_since = 0;  ///< the pool's release count when it was last used
};

/// A piece of device memory, held by a `Buffer`.
struct Block {
  std::uint64_t capacity = 0;  ///< bytes
  Slab* slab = nullptr;
  std::uint64_t offset = 0;      ///< within the slab; a multiple of 256
  std::uint64_t last_batch = 0;  ///< the last command batch that uses it (WebGPU)
  bool is_borrowed = false;      ///< lies in another library's memory, not in the pool
  bool is_exported = false;      ///< another library may use it
};

/// A range of a block as a kernel sees it.
struct Binding {
  Block* block = nullptr;
  std::uint64_t offset = 0;  ///< within the block; a multiple of 256
  std::uint64_t bytes = 0;
  bool operator==(const Binding&) const = default;
};

/// One of several independent dispatches of a kernel.
struct Dispatch {
  std::span<const Binding> bindings;
  std::span<const std::byte> params;
  std::uint64_t workgroups = 0;
};
/// The most bytes of parameters that such a dispatch has.
inline constexpr std::size_t kListedParamBytes = 88;

/// One GPU with its memory and its in-order queue. It is opened on first use and stays open until
/// the process ends. Calls from several threads are serialised.
class Device : NonCopyable {
 public:
  /// Returns a device whose type was registered with `serve`. Throws `device` if it is unusable.
  [[nodiscard]] static Device& get(DeviceId id, std::string_view op);
  using Find = Device& (*)(int index, std::string_view op);
  /// Registers the function that opens the devices of a type.
  static void serve(DeviceType type, Find find) noexcept;

  [[nodiscard]] const Limits& limits() const noexcept { return limits_; }
  [[nodiscard]] virtual DeviceId id() const noexcept = 0;
  /// Allocates a block, or throws `out_of_memory`.
  [[nodiscard]] virtual Block* allocate(std::uint64_t bytes) = 0;
  /// Releases a block. The queue runs in order, so work on the block may still be pending.
  virtual void release(Block* block) noexcept = 0;
  virtual void upload(Block& to, std::uint64_t offset, const void* from, std::uint64_t bytes) = 0;
  virtual void download(const Block& from, std::uint64_t offset, void* to, std::uint64_t bytes) = 0;
  virtual void synchronize() = 0;
  /// Waits for the queue, and returns unused memory to the driver.
  virtual void free_unused() = 0;
  /// Enqueues one dispatch. Workgroups are numbered through x, then y, then z.
  virtual void dispatch(const Shader& shader, std::span<const Constant> constants,
                        std::span<const Binding> bindings, std::span<const std::byte> params,
                        std::uint64_t workgroups) = 0;
  /// Enqueues independent dispatches of a kernel that defines `run(workgroup, thread)`. CUDA and
  /// HIP join them into few launches.
  virtual void dispatch_all(const Shader& shader, std::span<const Constant> constants,
                            std::span<const Dispatch> dispatches);

  /// Overrides the limits, for tests. They must not exceed the real ones.
  void pretend(const Limits& limits) noexcept { limits_ = limits; }

 protected:
  Limits limits_;
};

/// Spreads `count` workgroups over x, y and z, with at most `most` along each axis. The kernel must
/// ignore workgroups beyond `count`.
[[nodiscard]] std::array<std::uint32_t, 3> spread(std::uint64_t count, std::uint64_t most);

/// Identifies a compiled kernel by the address of its source and the values of its constants.
struct KernelKey {
  const Shader* shader = nullptr;
  std::array<std::int64_t, kMaxConstants> values{};

  KernelKey(const Shader& text, std::span<const Constant> constants) : shader(&text) {
    for (std::size_t i = 0; i < constants.size(); ++i) values[i] = constants[i].value;
  }
  bool operator==(const KernelKey&) const = default;
};

struct KernelKeyHash {
  std::size_t operator()(const KernelKey& key) const noexcept {
    auto hash = reinterpret_cast<std::size_t>(key.shader);
    for (const std::int64_t value : key.values) {
      hash = (hash ^ static_cast<std::size_t>(value)) * 0x9E3779B97F4A7C15ULL;
      hash ^= hash >> 31U;
    }
    return hash;
  }
};

}  // namespace spiraltorch::gpu
