#include "classify/kernels.hpp"

#include <algorithm>
#include <cmath>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "classify/kernels.cpp"
#include "hwy/foreach_target.h"
// Highway's headers follow foreach_target, which sets their target.
#include "hwy/cache_control.h"
#include "hwy/contrib/math/math-inl.h"
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace {

namespace hn = hwy::HWY_NAMESPACE;
using classify::Half;
using classify::kStride;
using classify::Term;

using Floats = hn::CappedTag<float, kStride / 2>;
using Halves = hn::Rebind<hwy::float16_t, Floats>;
using Vector = hn::Vec<Floats>;
constexpr std::size_t kLanes = hn::MaxLanes(Floats());

HWY_INLINE Vector load(const float* from) { return hn::LoadU(Floats(), from); }
HWY_INLINE Vector load(const Half* from) {
  return hn::PromoteTo(Floats(),
                       hn::LoadU(Halves(), reinterpret_cast<const hwy::float16_t*>(from)));
}
HWY_INLINE void store(Vector value, float* to) { hn::StoreU(value, Floats(), to); }
HWY_INLINE Vector all(float value) { return hn::Set(Floats(), value); }
HWY_INLINE float total(Vector value) { return hn::GetLane(hn::SumOfLanes(Floats(), value)); }

template <class T>
void sum(const T* rows, std::size_t dim, std::span<const Term> terms, float* out) {
  constexpr std::size_t kParts = kStride / kLanes;
  for (const Term& term : terms) {
    for (std::size_t at = 0; at < dim; at += 64 / sizeof(T)) {
      hwy::Prefetch(rows + term.row * dim + at);
    }
  }
  for (std::size_t at = 0; at < dim; at += kStride) {
    Vector sums[kParts];
    for (Vector& part : sums) part = all(0.0F);
    for (const Term& term : terms) {
      const T* row = rows + term.row * dim + at;
      for (std::size_t i = 0; i < kParts; ++i) {
        sums[i] = hn::MulAdd(all(term.weight), load(row + i * kLanes), sums[i]);
      }
    }
    for (std::size_t i = 0; i < kParts; ++i) store(sums[i], out + at + i * kLanes);
  }
}

template <class T>
HWY_INLINE float dot(const T* row, const float* x, std::size_t dim) {
  Vector even = all(0.0F), odd = even;
  for (std::size_t at = 0; at < dim; at += 2 * kLanes) {
    even = hn::MulAdd(load(row + at), load(x + at), even);
    odd = hn::MulAdd(load(row + at + kLanes), load(x + at + kLanes), odd);
  }
  return total(hn::Add(even, odd));
}

template <class T>
void dots(const T* rows, std::size_t dim, const float* x, std::span<float> out) {
  for (std::size_t i = 0; i < out.size(); ++i) out[i] = dot(rows + i * dim, x, dim);
}

void descend(const classify::Descent& descent, std::span<const Term> terms,
             const float* direction) {
  const auto [rows, squares, dim, rate] = descent;
  const float square = dot(direction, direction, dim) / static_cast<float>(dim);
  // Computes all step sizes first, so that roots and divisions are pipelined.
  for (std::size_t first = 0; first < terms.size(); first += kStride) {
    const auto some = terms.subspan(first, std::min(kStride, terms.size() - first));
    float steps[kStride];
    for (std::size_t i = 0; i < some.size(); ++i) {
      const float seen = squares[some[i].row] += some[i].weight * some[i].weight * square;
      steps[i] = rate * some[i].weight / std::sqrt(seen + 1e-12F);
    }
    for (std::size_t i = 0; i < some.size(); ++i) {
      float* row = rows + some[i].row * dim;
      const Vector step = all(steps[i]);
      for (std::size_t at = 0; at < dim; at += kStride) {
        for (std::size_t k = 0; k < kStride; k += kLanes) {
          store(hn::NegMulAdd(step, load(direction + at + k), load(row + at + k)), row + at + k);
        }
      }
    }
  }
}

std::size_t softmax(float* scores, std::size_t count, float factor) {
  constexpr float kLeast = -30.0F;  // squares of smaller probabilities are subnormal, and slow
  std::fill(scores + count, scores + (count + kLanes - 1) / kLanes * kLanes, -1e30F);
  Vector most = load(scores);
  for (std::size_t at = kLanes; at < count; at += kLanes) most = hn::Max(most, load(scores + at));
  most = hn::MaxOfLanes(Floats(), most);
  std::size_t best = 0;
  while (best + kLanes < count && hn::AllFalse(Floats(), hn::Eq(load(scores + best), most))) {
    best += kLanes;
  }
  while (best + 1 < count && scores[best] != hn::GetLane(most)) ++best;
  Vector sums = all(0.0F);
  for (std::size_t at = 0; at < count; at += kLanes) {
    const Vector power = hn::Exp(Floats(), hn::Max(hn::Sub(load(scores + at), most), all(kLeast)));
    sums = hn::Add(sums, power);
    store(power, scores + at);
  }
  const Vector scale = all(factor / total(sums));
  for (std::size_t at = 0; at < count; at += kLanes) {
    store(hn::Mul(load(scores + at), scale), scores + at);
  }
  return best;
}

void damp(float* scores, std::size_t count, float damping) {
  const Vector first = all(scores[0]);
  std::fill(scores + count, scores + (count + kLanes - 1) / kLanes * kLanes, scores[0]);
  Vector most = all(0.0F), sums = most;
  for (std::size_t at = 0; at < count; at += kLanes) {
    const Vector ahead = hn::Sub(load(scores + at), first);
    most = hn::Max(most, ahead);
    sums = hn::Add(sums, ahead);
  }
  const float lead =
      hn::GetLane(hn::MaxOfLanes(Floats(), most)) - total(sums) / static_cast<float>(count);
  const Vector scale = all(1.0F / std::sqrt(1.0F + damping * std::max(lead, 0.0F)));
  for (std::size_t at = 0; at < count; at += kLanes) {
    store(hn::Mul(load(scores + at), scale), scores + at);
  }
}

void narrow(std::span<const float> from, Half* to) {
  const Vector largest = all(65504.0F);
  for (std::size_t at = 0; at < from.size(); at += kLanes) {
    const Vector value = hn::Max(hn::Min(load(from.data() + at), largest), hn::Neg(largest));
    hn::StoreU(hn::DemoteTo(Halves(), value), Halves(), reinterpret_cast<hwy::float16_t*>(to + at));
  }
}

}  // namespace
const classify::Kernels kClassify{
    {sum<float>, dots<float>}, {sum<Half>, dots<Half>}, descend, softmax, damp, narrow};
}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#if HWY_ONCE
const spiraltorch::classify::Kernels& spiraltorch::classify::kernels() {
  using namespace cpu;
  static const SimdVersion<Kernels> versions[] = {
#define SPIRALTORCH_SIMD_TABLE kClassify
#include "backend/cpu/simd/versions.inc"
  };
  return pick_version<Kernels>(versions);
}
#endif
