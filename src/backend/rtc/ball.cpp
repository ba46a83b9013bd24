#include "backend/rtc/ball.hpp"

#include "backend/rtc/native.hpp"

namespace spiraltorch::rtc {

void offer_ball_parts(const DeviceCaps& caps, gpu::Limits& limits) {
  // A100, H100 and B200 compute double at half the float32 rate; other GPUs at a 64th.
  limits.doubles = caps.arch == "sm_80" || caps.arch == "sm_90" || caps.arch == "sm_100";
  // Tiled kernels are compiled for each width, which small inputs do not repay.
  limits.tiles_from = 1U << 18U;
}

NativeParts ball_parts(std::span<const gpu::Constant> constants) {
  NativeParts parts;
  for (const gpu::Constant& c : constants) {
    if (c.name == "DOUBLES" && c.value != 0) parts.pairs = native::pair_double;
    if (c.name == "TILED" && c.value != 0) parts.main = native::ball_tiles;
  }
  return parts;
}

}  // namespace spiraltorch::rtc
