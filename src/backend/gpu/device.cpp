#include "backend/gpu/device.hpp"

#include <algorithm>
#include <atomic>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::gpu {
namespace {
constinit std::array<std::atomic<Device::Find>, 4> finders{};
}  // namespace

void Device::serve(DeviceType type, Find find) noexcept {
  finders[static_cast<std::size_t>(type)].store(find);
}

Device& Device::get(DeviceId id, std::string_view op) {
  const Find find = finders[static_cast<std::size_t>(id.type)].load();
  if (find == nullptr) {
    fail(Errc::device, op, text("device: got ", to_text(id), ", expected a GPU of this build"));
  }
  return find(id.index, op);
}

void Device::dispatch_all(const Shader& shader, std::span<const Constant> constants,
                          std::span<const Dispatch> dispatches) {
  for (const Dispatch& one : dispatches) {
    dispatch(shader, constants, one.bindings, one.params, one.workgroups);
  }
}

std::array<std::uint32_t, 3> spread(std::uint64_t count, std::uint64_t most) {
  const std::uint64_t x = std::min(count, most);
  const std::uint64_t rows = (count + x - 1) / x;
  const std::uint64_t y = std::min(rows, most);
  const std::uint64_t z = (rows + y - 1) / y;
  return {static_cast<std::uint32_t>(x), static_cast<std::uint32_t>(y),
          static_cast<std::uint32_t>(z)};
}

}  // namespace spiraltorch::gpu
