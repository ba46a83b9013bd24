#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/print.hpp"

namespace spiraltorch {

/// The kinds of devices that a build may have a back end for.
enum class DeviceType : std::uint8_t { cpu, wgpu, cuda, hip };

/// One compute device: a kind and an ordinal.
struct DeviceId {
  DeviceType type = DeviceType::cpu;
  std::int32_t index = 0;
  [[nodiscard]] constexpr bool is_cpu() const { return type == DeviceType::cpu; }
  /// Its name, for options that are texts: `.device = x.device()`.
  [[nodiscard]] SPIRALTORCH_API operator std::string()
      const;  // NOLINT(google-explicit-constructor)
  friend constexpr bool operator==(const DeviceId&, const DeviceId&) = default;
};

/// Canonical name: "cpu", "wgpu", "cuda:1" (ordinal 0 is left out).
[[nodiscard]] SPIRALTORCH_API std::string to_text(DeviceId device);

/// Name of the back end that serves a device type.
[[nodiscard]] SPIRALTORCH_API std::string_view backend_name(DeviceType type) noexcept;

namespace detail {
[[nodiscard]] SPIRALTORCH_API DeviceId device_here() noexcept;
}  // namespace detail

/// Where this thread makes tensors that name no device: on the CPU, unless a DeviceScope lives.
[[nodiscard]] constexpr DeviceId default_device() noexcept {
  if (std::is_constant_evaluated()) return {};
  return detail::device_here();
}

/// While it lives, tensors and layers that this thread makes of values, without naming a device,
/// are made on this one (uninitialised ones, `Tensor::empty`, are not). `SpiralSession::enter`
/// gives one for a session's device.
class SPIRALTORCH_API DeviceScope {
 public:
  [[nodiscard]] explicit DeviceScope(DeviceId device) noexcept;
  ~DeviceScope();
  DeviceScope(const DeviceScope&) = delete;
  DeviceScope& operator=(const DeviceScope&) = delete;

 private:
  DeviceId before_;
};

/// What a user may ask for: a device, or the choice to be made here.
struct DeviceRequest {
  DeviceId device;
  bool is_auto = false;   ///< "auto": the first usable of cuda, hip, wgpu, cpu
  bool is_metal = false;  ///< "mps": the first WebGPU adapter on Metal
};

/// Reads "cpu", "wgpu[:N]", "mps", "cuda[:N]", "hip[:N]" or "auto", ASCII case ignored, N decimal
/// in 0-999 without leading zeros. Throws `invalid_value` listing these forms. `op` begins the
/// message.
[[nodiscard]] SPIRALTORCH_API DeviceRequest parse_device(std::string_view op,
                                                         std::string_view name);
[[nodiscard]] SPIRALTORCH_API DeviceRequest parse_device(std::string_view name);

}  // namespace spiraltorch
