#include "zspace/piece_sums.hpp"

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "zspace/piece_sums.cpp"
#include "hwy/foreach_target.h"
// Highway's headers follow foreach_target, which sets their target.
#include "hwy/highway.h"
#include "zspace/vector_steps-inl.hpp"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace {

using Slopes = std::array<double, 3>;

template <class D>
HWY_INLINE void interpolate_part(D d, const zspace::Line line, std::size_t begin, std::size_t end,
                                 double position, float* out) {
  for (std::size_t i = begin; i < end; i += hn::Lanes(d)) {
    const auto from = load_floats(d, line.from + i);
    store_floats(d, from + hn::Set(d, position) * (load_floats(d, line.to + i) - from), out + i);
  }
}

void interpolate(const zspace::Line& line, double position, float* out) {
  const std::size_t whole = in_whole_vectors(line.size);
  interpolate_part(WholeVector(), line, 0, whole, position, out);
  interpolate_part(SingleLane(), line, whole, line.size, position, out);
}

template <class D>
HWY_INLINE Slopes integrate_part(D d, const zspace::Quadrature job, std::size_t begin,
                                 std::size_t end) {
  const auto zero = hn::Zero(d);
  const auto error_scale = hn::Set(d, job.weights[0] / job.tolerance);
  auto firsts = zero, middles = zero, lasts = zero;
  for (std::size_t i = begin; i < end; i += hn::Lanes(d)) {
    const auto way = load_floats(d, job.line.to + i) - load_floats(d, job.line.from + i);
    const auto first = load_floats(d, job.gradients[0] + i) * way;
    const auto middle = load_floats(d, job.gradients[1] + i) * way;
    const auto last = load_floats(d, job.gradients[2] + i) * way;
    firsts = firsts + first;
    middles = middles + middle;
    lasts = lasts + last;
    const auto share = hn::Set(d, job.weights[0]) * first + hn::Set(d, job.weights[1]) * middle +
                       hn::Set(d, job.weights[2]) * last;
    store_floats(d, share, job.shares + i);

    // Estimate the error by the difference from the midpoint rule. That is far too large where the
    // slope is smooth, so multiply it by bend/change, which is small there.
    const auto twice = middle + middle;
    const auto noise =
        hn::Set(d, zspace::kModelRounding) * (hn::Abs(first) + hn::Abs(twice) + hn::Abs(last));
    const auto bend = hn::Abs(first - twice + last) - noise;
    const auto change = hn::Max(bend, hn::Abs(last - first));
    const auto error = hn::IfThenElseZero(bend > zero, error_scale * bend * bend / change);
    store_floats(d, error * error, job.errors + i);
  }
  return {hn::GetLane(hn::SumOfLanes(d, firsts)), hn::GetLane(hn::SumOfLanes(d, middles)),
          hn::GetLane(hn::SumOfLanes(d, lasts))};
}

Slopes integrate(const zspace::Quadrature& job) {
  const std::size_t whole = in_whole_vectors(job.line.size);
  const Slopes first = integrate_part(WholeVector(), job, 0, whole);
  const Slopes rest = integrate_part(SingleLane(), job, whole, job.line.size);
  return {first[0] + rest[0], first[1] + rest[1], first[2] + rest[2]};
}

void add_terms(std::span<const float> terms, double* sums) {
  const WholeVector d;
  const std::size_t whole = in_whole_vectors(terms.size());
  for (std::size_t i = 0; i < whole; i += hn::Lanes(d)) {
    hn::StoreU(hn::LoadU(d, sums + i) + load_floats(d, &terms[i]), d, sums + i);
  }
  for (std::size_t i = whole; i < terms.size(); ++i) sums[i] += static_cast<double>(terms[i]);
}

}  // namespace
constexpr zspace::PieceSums kPieceSums{interpolate, integrate, add_terms};
}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#if HWY_ONCE
const spiraltorch::zspace::PieceSums& spiraltorch::zspace::piece_sums() {
  using namespace cpu;
  static constexpr SimdVersion<PieceSums> kVersions[] = {
#define SPIRALTORCH_SIMD_TABLE kPieceSums
#include "backend/cpu/simd/versions.inc"
  };
  return pick_version<PieceSums>(kVersions);
}
#endif
