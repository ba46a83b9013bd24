#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/device.hpp"
#include "spiraltorch/base/device_caps.hpp"
#include "spiraltorch/runtime/op_id.hpp"

namespace spiraltorch {

struct KernelArgs;

/// A kernel enqueues its work on the device's stream and returns; on the CPU it has run by then.
using Kernel = void (*)(const KernelArgs&);
/// A kernel for each operation, null where a back end has none.
using KernelTable = std::array<Kernel, kOpCount>;

/// The device side of a back end: memory, copies and waiting. Copies between host and device wait
/// for the work before them; `synchronize` throws what an asynchronous kernel has met.
struct Driver {
  int (*device_count)();
  std::string (*unavailable_reason)();              ///< why the count is 0
  DeviceCaps (*describe)(int index);                ///< of a device that is there
  void* (*allocate)(int index, std::size_t bytes);  ///< throws out_of_memory
  void (*release)(int index, void* native, std::size_t bytes) noexcept;
  void (*upload)(int index, void* native, std::size_t offset, const void* from, std::size_t bytes);
  void (*download)(int index, const void* native, std::size_t offset, void* to, std::size_t bytes);
  void (*copy)(int index, const void* from, std::size_t from_offset, void* to,
               std::size_t to_offset, std::size_t bytes);
  void (*synchronize)(int index);
  bool (*is_metal)(int index) = nullptr;  ///< whether the device is reached through Metal ("mps")
  void (*free_unused)(int index) = nullptr;  ///< gives back memory that is kept for reuse
};

/// A back end is a name, a driver and a table. A null kernel means "not supported here".
struct BackendInfo {
  DeviceType type;
  std::string_view name;
  const KernelTable* kernels;
  const Driver* driver;
};

/// Back ends in this build.
[[nodiscard]] SPIRALTORCH_API std::span<const BackendInfo> backends();
/// The back end serving `type`, or null where this build has none.
[[nodiscard]] SPIRALTORCH_API const BackendInfo* find_backend(DeviceType type);
/// Whether the back end has a kernel for the operation.
[[nodiscard]] SPIRALTORCH_API bool supports(const BackendInfo& backend, OpId op);
/// Waits for everything enqueued on `device`; throws what went wrong there.
SPIRALTORCH_API void synchronize(DeviceId device);
/// Gives the memory that `device` keeps for reuse back to its driver, for other programs; waits for
/// what is enqueued there.
SPIRALTORCH_API void free_unused_memory(DeviceId device);

/// Whether a device can compute here; `reason` says why not.
struct DeviceStatus {
  bool available = false;
  std::string reason;
};
/// The status of a device, asked anew each time.
[[nodiscard]] SPIRALTORCH_API DeviceStatus device_status(DeviceId device);

/// How many launches on `device` went over the host so far, because its back end has no kernel for
/// their operation.
[[nodiscard]] SPIRALTORCH_API std::uint64_t host_detours(DeviceId device);

/// Strict mode: an absent device, or an operation without a kernel there, is an error instead of
/// the CPU with a warning. So is an operand that would be copied between the CPU and a GPU. Starts
/// as SPIRALTORCH_STRICT=1 says.
SPIRALTORCH_API void set_strict(bool strict);
[[nodiscard]] SPIRALTORCH_API bool is_strict();

/// The device that a string means, there or not; never warns. "auto" is what SPIRALTORCH_DEVICE
/// says, where that is set, else the first usable of cuda, hip, wgpu and cpu, but never Metal.
/// Throws `invalid_value`.
[[nodiscard]] SPIRALTORCH_API DeviceId requested_device(std::string_view op, std::string_view name);

/// Whether "mps" is meant and WebGPU has adapters, but none on Metal: `requested_device` names one
/// of them all the same.
[[nodiscard]] SPIRALTORCH_API bool lacks_metal(std::string_view op, std::string_view name);
/// Why such a request cannot be met.
inline constexpr std::string_view kNoMetal = "no Metal adapter";

/// The device that computes for a request. An absent device becomes the CPU with one
/// warning per process and string; with `strict` (or `is_strict()`) it throws `device`.
[[nodiscard]] SPIRALTORCH_API DeviceId resolve_device(std::string_view op, std::string_view name,
                                                      bool strict = false);
[[nodiscard]] SPIRALTORCH_API DeviceId resolve_device(std::string_view name);

}  // namespace spiraltorch
