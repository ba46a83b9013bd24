#include "construct/kernels.hpp"

#include <algorithm>
#include <array>
#include <cmath>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "construct/kernels.cpp"
#include "hwy/foreach_target.h"
// Highway's headers must be included after foreach_target, which sets their target.
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::construct::HWY_NAMESPACE {
namespace {

namespace hn = hwy::HWY_NAMESPACE;
using Tag = hn::CappedTag<float, kLanes>;
constexpr auto kWidth = static_cast<std::int64_t>(hn::MaxLanes(Tag()));

// Returns the mask of lanes whose chord is below their threshold. A negative threshold never
// passes.
std::uint32_t lanes_below(hn::Vec<Tag> squares, const float* thresholds, float slack) {
  const Tag d;
  const auto limit = hn::Add(hn::Load(d, thresholds), hn::Set(d, slack));
  std::array<std::uint8_t, 8> bits{};
  hn::StoreMaskBits(d, hn::Lt(squares, hn::Mul(limit, hn::Abs(limit))), bits.data());
  return bits[0] | (std::uint32_t{bits[1]} << 8U);
}

LaneMasks compare(const float* block, std::int64_t dim, const float* x, float inner_slack,
                  float outer_slack) {
  const Tag d;
  LaneMasks out{0, 0};
  for (std::int64_t lane = 0; lane < kLanes; lane += kWidth) {
    auto squares = hn::Zero(d);
    for (std::int64_t k = 0; k < dim; ++k) {
      const auto apart = hn::Sub(hn::Load(d, block + k * kLanes + lane), hn::Set(d, x[k]));
      squares = hn::MulAdd(apart, apart, squares);
    }
    out.inner |= lanes_below(squares, block + dim * kLanes + lane, inner_slack) << lane;
    out.outer |= lanes_below(squares, block + (dim + 1) * kLanes + lane, outer_slack) << lane;
  }
  return out;
}

// One cap's term of a point's loss. `q` is the squared chord to the cap's centre plus a correction
// for the point's radius, and `area` is the cap's squared size. The point is in the cap if q <
// area. The loss is a hinge in z = ½ ln(q / area), smoothed over the margin, with z approximated by
// tanh z = (q − area) / (q + area).
struct Term {
  std::int32_t cap;
  float q;
  float rise;  // the hinge's slope times (q + area)
};

// Writes the terms with a non-zero slope, without branching, and returns their number.
std::size_t find_terms(const CoreGradient& s, std::int32_t point,
                       std::span<const std::int32_t> caps, float steepness, Term* out) {
  const Tag d;
  const float* x = s.directions + point * s.stride;
  const float inset = s.insets[point];
  std::size_t count = 0;
  for (const std::int32_t cap : caps) {
    const float* centre = s.directions + cap * s.stride;
    auto squares = hn::Zero(d);
    for (std::int64_t k = 0; k < s.stride; k += kWidth) {
      const auto apart = hn::Sub(hn::Load(d, x + k), hn::Load(d, centre + k));
      squares = hn::MulAdd(apart, apart, squares);
    }
    const float area = s.areas[cap];
    const float q = hn::GetLane(hn::SumOfLanes(d, squares)) + (inset * (2 - area) + 1e-12F);
    const float rise = (0.5F + steepness) * q + (0.5F - steepness) * area;
    out[count] = {cap, q, rise};
    count += rise > 0 ? 1 : 0;
  }
  return count;
}

void add_gradient(const CoreGradient& sums, std::int32_t point, std::span<const std::int32_t> caps,
                  float weight) {
  constexpr std::size_t kBatch = 64;
  const Tag d;
  const CoreGradient s = sums;
  const float* x = s.directions + point * s.stride;
  float* own = s.by_direction + point * s.stride;
  const float inset = s.insets[point];
  std::array<Term, kBatch> terms;
  for (std::size_t first = 0; first < caps.size(); first += kBatch) {
    const std::size_t count =
        find_terms(s, point, caps.subspan(first, std::min(kBatch, caps.size() - first)),
                   std::copysign(0.5F / s.margin, weight), terms.data());
    for (const auto& [cap, q, rise] : std::span(terms).first(count)) {
      const float area = s.areas[cap];
      const float pull = weight * std::min(rise, q + area) / (q * (q + area));
      const float* centre = s.directions + cap * s.stride;
      float* other = s.by_direction + cap * s.stride;
      for (std::int64_t k = 0; k < s.stride; k += kWidth) {
        const auto apart = hn::Sub(hn::Load(d, x + k), hn::Load(d, centre + k));
        hn::Store(hn::MulAdd(apart, hn::Set(d, pull), hn::Load(d, own + k)), d, own + k);
        hn::Store(hn::NegMulAdd(apart, hn::Set(d, pull), hn::Load(d, other + k)), d, other + k);
      }
      s.by_radius[point] -= pull * (1 - area / 2) * inset * (inset + 2);
      s.by_radius[cap] += pull * (inset * area + q) * (4 - area) / 8;
    }
  }
}

}  // namespace
constexpr Kernels kKernels{compare, add_gradient};
}  // namespace spiraltorch::construct::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#if HWY_ONCE
namespace spiraltorch::construct {

const Kernels& kernels() {
  using cpu::SimdLevel;
  static constexpr cpu::SimdVersion<Kernels> kVersions[] = {
#define SPIRALTORCH_SIMD_TABLE kKernels
#include "backend/cpu/simd/versions.inc"
  };
  return cpu::pick_version<Kernels>(kVersions);
}

}  // namespace spiraltorch::construct
#endif
