#include "backend/gpu/parts.hpp"

#include <utility>

namespace spiraltorch::gpu {
namespace {

constexpr std::int64_t kBindingStep = 64;  // alignment of a binding, in elements

// Returns the lowest and the highest index of an area's elements.
std::pair<std::int64_t, std::int64_t> extent(const Place& at, const Area& area) {
  std::int64_t low = at.first + area.row0 * at.row + area.col0 * at.col;
  std::int64_t high = low;
  for (const std::int64_t way : {(area.rows - 1) * at.row, (area.cols - 1) * at.col}) {
    (way < 0 ? low : high) += way;
  }
  return {low, high};
}

}  // namespace

std::int64_t bind_elements(const Device& device, Task& task, const KernelOperand& x,
                           std::int64_t low, std::int64_t high) {
  if (fits_whole(device, x)) {
    task.bind(x);
    return 0;
  }
  const std::int64_t first = low / kBindingStep * kBindingStep;
  const std::int64_t fours = (high - first + 3) / 4;  // allocations are padded to whole vec4
  task.bind_range(x, static_cast<std::uint64_t>(first) * 4, static_cast<std::uint64_t>(fours) * 16);
  return first;
}

Place bind_area(const Device& device, Task& task, const Walk& walk, const Area& area) {
  const auto [low, high] = extent(walk.at, area);
  const std::int64_t first = bind_elements(device, task, walk.x, low, high + 1);
  const Place& at = walk.at;
  return {at.first + area.row0 * at.row + area.col0 * at.col - first, at.row, at.col};
}

const Walk* too_wide(const Device& device, std::span<const Walk> walks, const Area& area) {
  for (const Walk& walk : walks) {
    if (fits_whole(device, walk.x)) continue;
    const auto [low, high] = extent(walk.at, area);
    if ((high - low + 1) * 4 > most_part_bytes(device)) return &walk;
  }
  return nullptr;
}

}  // namespace spiraltorch::gpu
