#include "spiraltorch/base/device.hpp"

#include <algorithm>
#include <array>
#include <optional>

#include "base/checksum.hpp"
#include "base/small_letters.hpp"
#include "spiraltorch/base/device_caps.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

constinit thread_local DeviceId device_of_scope{};

constexpr std::array<std::string_view, 4> kBackends{"cpu", "wgpu", "cuda", "hip"};

std::optional<std::int32_t> parse_ordinal(std::string_view digits) {
  if (digits.empty() || digits.size() > 3 || (digits.size() > 1 && digits[0] == '0')) return {};
  std::int32_t value = 0;
  for (const char c : digits) {
    if (c < '0' || c > '9') return {};
    value = value * 10 + (c - '0');
  }
  return value;
}

std::optional<DeviceRequest> try_parse(std::string_view name) {
  if (name == "auto") return DeviceRequest{.device = {}, .is_auto = true};
  if (name == "gpu") return DeviceRequest{.device = {DeviceType::cuda, 0}, .is_auto = true};
  if (name == "mps") return DeviceRequest{.device = {DeviceType::wgpu, 0}, .is_metal = true};
  if (name == "cpu") return DeviceRequest{};
  const auto colon = name.find(':');
  const auto kind = std::find(kBackends.begin() + 1, kBackends.end(), name.substr(0, colon));
  if (kind == kBackends.end()) return {};
  const auto type = static_cast<DeviceType>(kind - kBackends.begin());
  if (colon == std::string_view::npos) return DeviceRequest{.device = {type, 0}};
  const auto ordinal = parse_ordinal(name.substr(colon + 1));
  if (!ordinal) return {};
  return DeviceRequest{.device = {type, *ordinal}};
}

}  // namespace

std::string_view backend_name(DeviceType type) noexcept {
  return kBackends[static_cast<std::size_t>(type)];
}

DeviceId::operator std::string() const { return to_text(*this); }

std::string to_text(DeviceId device) {
  std::string out(backend_name(device.type));
  if (device.index != 0) out += text(":", device.index);
  return out;
}

DeviceId detail::device_here() noexcept { return device_of_scope; }

DeviceScope::DeviceScope(DeviceId device) noexcept : before_(device_of_scope) {
  device_of_scope = device;
}
DeviceScope::~DeviceScope() { device_of_scope = before_; }

DeviceRequest parse_device(std::string_view name) { return parse_device("parse_device", name); }

DeviceRequest parse_device(std::string_view op, std::string_view name) {
  const auto request = try_parse(small_letters(name));
  if (!request) {
    fail(Errc::invalid_value, op,
         text("device: got '", name,
              "', expected cpu, gpu, wgpu[:N], mps, cuda[:N], hip[:N] or auto, N in 0-999"));
  }
  return *request;
}

DeviceCaps template_caps(DeviceId device) {
  DeviceCaps caps;
  caps.device = device;
  caps.lane_width = 32;
  caps.subgroup = true;
  switch (device.type) {
    case DeviceType::wgpu:
      caps.max_workgroup = 256;
      caps.shared_bytes = 16384;
      caps.compute_units = 32;
      return caps;
    case DeviceType::cuda:
      caps.max_workgroup = 1024;
      caps.shared_bytes = 98304;
      caps.compute_units = 80;
      return caps;
    case DeviceType::hip:
      caps.max_workgroup = 1024;
      caps.shared_bytes = 65536;
      caps.compute_units = 96;
      return caps;
    default:
      fail(Errc::invalid_value, "template_caps",
           text("device: got ", to_text(device), ", expected wgpu, cuda or hip"));
  }
}

std::string fingerprint(const DeviceCaps& caps) {
  const std::string machine = caps.machine.empty() ? text(caps.memory_bytes, ' ', caps.cache_bytes,
                                                          ' ', caps.core_cache_bytes)
                                                   : caps.machine;
  const std::string facts =
      text(backend_name(caps.device.type), '\n', caps.name, '\n', caps.arch, '\n', caps.driver,
           '\n', caps.lane_width, ' ', caps.max_workgroup, ' ', caps.subgroup ? 1 : 0, ' ',
           caps.shared_bytes, ' ', caps.compute_units, ' ', machine, ' ', caps.binding_bytes);
  std::uint64_t hash = 0xcbf29ce484222325U;
  for (const char c : facts) {
    hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3U;
  }
  return hex_digits(hash);
}

}  // namespace spiraltorch
