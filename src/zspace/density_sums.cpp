#include "zspace/density_sums.hpp"

#include <algorithm>
#include <limits>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "zspace/density_sums.cpp"
#include "hwy/foreach_target.h"
// Highway's headers follow foreach_target, which sets their target.
#include "hwy/contrib/math/math-inl.h"
#include "hwy/highway.h"
#include "zspace/vector_steps-inl.hpp"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace {

constexpr double kInfinity = std::numeric_limits<double>::infinity();

template <class D>
HWY_INLINE zspace::MassSummary summarise_part(D d, std::span<const float> masses) {
  auto total = hn::Zero(d);
  auto least = hn::Set(d, kInfinity);
  for (std::size_t i = 0; i < masses.size(); i += hn::Lanes(d)) {
    const auto mass = load_floats(d, &masses[i]);
    total = total + mass;
    least = hn::Min(least, mass);
  }
  return {hn::GetLane(hn::SumOfLanes(d, total)), hn::GetLane(hn::MinOfLanes(d, least))};
}

zspace::MassSummary summarise(std::span<const float> masses) {
  const std::size_t whole = in_whole_vectors(masses.size());
  const auto first = summarise_part(WholeVector(), masses.first(whole));
  const auto rest = summarise_part(SingleLane(), masses.subspan(whole));
  return {first.total + rest.total, std::min(first.least, rest.least)};
}

struct CellRange {
  std::size_t begin, end;
};

template <class D>
HWY_INLINE void pool_part(D d, std::span<const zspace::DensityCells> densities, CellRange range,
                          double weight, double* means, double* logs) {
  const auto zero = hn::Zero(d);
  const auto w = hn::Set(d, weight);
  for (std::size_t i = range.begin; i < range.end; i += hn::Lanes(d)) {
    auto sum = zero, product = hn::Set(d, 1.0);
    for (const zspace::DensityCells& cells : densities) {
      const auto mass = load_floats(d, &cells.masses[i]);
      const auto q =
          hn::IfThenElse(mass > zero, mass * hn::Set(d, cells.scale), hn::Set(d, cells.empty));
      sum = sum + q;
      product = product * q;
    }
    const auto log = hn::MulAdd(w, hn::Log(d, product), hn::LoadU(d, logs + i));
    hn::StoreU(hn::IfThenElse(product > zero, log, hn::Set(d, -kInfinity)), d, logs + i);
    hn::StoreU(hn::MulAdd(w, sum, hn::LoadU(d, means + i)), d, means + i);
  }
}

void pool(std::span<const zspace::DensityCells> densities, double weight, double* means,
          double* logs) {
  const std::size_t size = densities.front().masses.size(), whole = in_whole_vectors(size);
  pool_part(WholeVector(), densities, {0, whole}, weight, means, logs);
  pool_part(SingleLane(), densities, {whole, size}, weight, means, logs);
}

template <class D>
HWY_INLINE double divergence_part(D d, const zspace::LoggedDensity& p,
                                  const zspace::LoggedDensity& q, CellRange range) {
  auto sum = hn::Zero(d);
  for (std::size_t i = range.begin; i < range.end; i += hn::Lanes(d)) {
    sum = hn::MulAdd(hn::LoadU(d, &p.shares[i]) - hn::LoadU(d, &q.shares[i]),
                     hn::LoadU(d, &p.logs[i]) - hn::LoadU(d, &q.logs[i]), sum);
  }
  return hn::GetLane(hn::SumOfLanes(d, sum));
}

double symmetric_divergence(const zspace::LoggedDensity& p, const zspace::LoggedDensity& q) {
  const std::size_t size = p.shares.size(), whole = in_whole_vectors(size);
  return divergence_part(WholeVector(), p, q, {0, whole}) +
         divergence_part(SingleLane(), p, q, {whole, size});
}

}  // namespace
constexpr zspace::DensitySums kDensitySums{summarise, pool, symmetric_divergence};
}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#if HWY_ONCE
const spiraltorch::zspace::DensitySums& spiraltorch::zspace::density_sums() {
  using namespace cpu;
  static constexpr SimdVersion<DensitySums> kVersions[] = {
#define SPIRALTORCH_SIMD_TABLE kDensitySums
#include "backend/cpu/simd/versions.inc"
  };
  return pick_version<DensitySums>(kVersions);
}
#endif
