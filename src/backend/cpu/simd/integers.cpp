#include "backend/cpu/simd/integers.hpp"

#include <algorithm>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "backend/cpu/simd/integers.cpp"
#include "hwy/foreach_target.h"
// Highway's header follows foreach_target, which sets its target.
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace {

namespace hn = hwy::HWY_NAMESPACE;

std::pair<std::int32_t, std::int32_t> integer_bounds(std::span<const std::int32_t> values) {
  const hn::ScalableTag<std::int32_t> d;
  auto lows = hn::Set(d, values[0]), highs = lows;
  for (; values.size() >= hn::Lanes(d); values = values.subspan(hn::Lanes(d))) {
    const auto next = hn::LoadU(d, values.data());
    lows = hn::Min(lows, next);
    highs = hn::Max(highs, next);
  }
  std::int32_t low = hn::GetLane(hn::MinOfLanes(d, lows));
  std::int32_t high = hn::GetLane(hn::MaxOfLanes(d, highs));
  for (const std::int32_t value : values) {
    low = std::min(low, value);
    high = std::max(high, value);
  }
  return {low, high};
}

}  // namespace
const IntegerTable kIntegers{integer_bounds};
}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#define SPIRALTORCH_SIMD_TABLE kIntegers
#define SPIRALTORCH_SIMD_GETTER integer_table
#include "backend/cpu/simd/getter.inc"
