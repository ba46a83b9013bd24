#include "embed/train/tiles/kernels.hpp"

#include <algorithm>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "embed/train/tiles/kernels.cpp"
#include "hwy/foreach_target.h"
// Highway's headers must be included after foreach_target, which sets their target.
#include "embed/train/tiles/loss-inl.hpp"
#include "embed/train/tiles/pairs-inl.hpp"
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::tiles::HWY_NAMESPACE {
namespace {

template <class T>
double find_forces(const Rows<T>& points, const Candidates& tile, const Objective& objective,
                   T* forces) {
  const Pairs<T> pairs(points, tile);
  objective.euclidean ? measure<true>(pairs) : measure<false>(pairs);
  double loss = 0.0;
  for (std::int64_t lane = 0; lane < kTile; lane += kLanes<T>) {
    loss += Loss<T>(pairs, objective, lane).derive();
  }
  push_candidates(pairs, forces);
  push_own(pairs, forces);
  return loss;
}

template <class T>
void add_forces(const Rows<T>& into, std::span<const std::int32_t> positions, const T* forces) {
  const Tag<T> d;
  const Rows<T> sums = into;
  constexpr std::size_t kAhead = 24;
  for (std::size_t i = 0; i < positions.size(); ++i) {
    hwy::Prefetch(sums[positions[std::min(i + kAhead, positions.size() - 1)]]);
    T* sum = sums[positions[i]];
    for (std::int64_t j = 0; j < sums.stride; j += kLanes<T>) {
      hn::Store(hn::Add(hn::Load(d, sum + j), hn::Load(d, forces + j)), d, sum + j);
    }
    forces += sums.stride;
  }
}

}  // namespace
template <class T>
constexpr Kernels<T> kKernels{kLanes<T>, find_forces<T>, add_forces<T>};
}  // namespace spiraltorch::tiles::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#if HWY_ONCE
namespace spiraltorch::tiles {

template <class T>
const Kernels<T>& kernels() {
  using cpu::SimdLevel;
  static constexpr cpu::SimdVersion<Kernels<T>> kVersions[] = {
#define SPIRALTORCH_SIMD_TABLE kKernels<T>
#include "backend/cpu/simd/versions.inc"
  };
  return cpu::pick_version<Kernels<T>>(kVersions);
}
template const Kernels<float>& kernels();
template const Kernels<double>& kernels();

}  // namespace spiraltorch::tiles
#endif
