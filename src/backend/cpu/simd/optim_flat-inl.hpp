// Elementwise optimiser steps. Per-target include guard, as Highway's headers.
#if defined(SPIRALTORCH_SIMD_OPTIM_FLAT_INL) == defined(HWY_TARGET_TOGGLE)
#ifdef SPIRALTORCH_SIMD_OPTIM_FLAT_INL
#undef SPIRALTORCH_SIMD_OPTIM_FLAT_INL
#else
#define SPIRALTORCH_SIMD_OPTIM_FLAT_INL
#endif

#include <algorithm>
#include <cmath>
#include <limits>

#include "backend/cpu/simd/ball_math-inl.hpp"
#include "backend/cpu/simd/optim.hpp"
#include "base/subnormals.hpp"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {

// A vector of doubles with the operators of arithmetic.
struct Wides {
  W v;
  HWY_INLINE Wides(W x) : v(x) {}
  HWY_INLINE Wides(double x) : v(set(x)) {}
};
HWY_INLINE Wides operator+(Wides a, Wides b) { return hn::Add(a.v, b.v); }
HWY_INLINE Wides operator-(Wides a, Wides b) { return hn::Sub(a.v, b.v); }
HWY_INLINE Wides operator*(Wides a, Wides b) { return hn::Mul(a.v, b.v); }
HWY_INLINE Wides operator/(Wides a, Wides b) { return hn::Div(a.v, b.v); }
// a·b + c.
HWY_INLINE Wides fused(Wides a, Wides b, Wides c) { return hn::MulAdd(a.v, b.v, c.v); }
HWY_INLINE Wides root_of(Wides a) { return hn::Sqrt(a.v); }
HWY_INLINE Wides larger(Wides a, Wides b) { return hn::Max(a.v, b.v); }

// Reads and writes `count` floats as a vector of D's floats or doubles. Fewer than a whole vector
// go through a small buffer, so that every element sees the same instructions.
template <class D>
struct Lane {
  static constexpr auto kLanes = static_cast<std::int64_t>(hn::MaxLanes(D()));
  static constexpr bool kIsWide = sizeof(hn::TFromD<D>) == sizeof(double);
  std::int64_t count;

  HWY_INLINE static hn::Vec<D> of(double x) { return hn::Set(D(), static_cast<hn::TFromD<D>>(x)); }
  HWY_INLINE hn::Vec<D> load(const float* from) const {
    HWY_ALIGN float few[kLanes] = {};
    if (count < kLanes) from = std::copy(from, from + count, few) - count;
    if constexpr (kIsWide) {
      return load_wide(from);
    } else {
      return hn::LoadU(D(), from);
    }
  }
  HWY_INLINE void store(hn::Vec<D> value, float* to) const {
    HWY_ALIGN float few[kLanes];
    if constexpr (kIsWide) {
      hn::StoreU(hn::DemoteTo(Narrow(), value), Narrow(), count < kLanes ? few : to);
    } else {
      hn::StoreU(value, D(), count < kLanes ? few : to);
    }
    if (count < kLanes) std::copy(few, few + count, to);
  }
};

// w − η·d, or w itself where d is 0: not even the sign of a zero changes.
template <class D, class V>
HWY_INLINE V stepped(Lane<D> lane, V w, double rate, V d) {
  return hn::IfThenElse(hn::Eq(d, lane.of(0.0)), w, hn::NegMulAdd(lane.of(rate), d, w));
}

template <class D>
HWY_INLINE void flat_sgd(const OptimRule& k, const OptimRows& x, std::int64_t i, Lane<D> lane) {
  const auto w = lane.load(x.w + i);
  auto h = lane.load(x.g + i);
  if (k.decay != 0.0) h = hn::MulAdd(lane.of(k.decay), w, h);
  auto d = h;
  if (x.first != nullptr) {
    const auto m = hn::MulAdd(lane.of(k.beta1), lane.load(x.first + i), h);
    lane.store(m, x.first + i);
    d = k.nesterov ? hn::MulAdd(lane.of(k.beta1), m, h) : m;
  }
  lane.store(stepped(lane, w, k.rate, d), x.w + i);
}

// The numbers of a step of Adam. The bias corrections are part of `rate` and `eps`.
template <class D>
struct AdamTerms {
  using V = hn::Vec<D>;
  V decay, beta1, rest1, beta2, rest2, eps;
  double rate;

  HWY_INLINE explicit AdamTerms(const OptimRule& k)
      : decay(Lane<D>::of(k.decoupled ? k.rate * k.decay : k.decay)),
        beta1(Lane<D>::of(k.beta1)),
        rest1(Lane<D>::of(1.0 - k.beta1)),
        beta2(Lane<D>::of(k.beta2)),
        rest2(Lane<D>::of(1.0 - k.beta2)),
        eps(Lane<D>::of(k.eps * std::sqrt(k.correction2))),
        rate(k.rate * std::sqrt(k.correction2) / k.correction1) {}

  HWY_INLINE void step(const OptimRule& k, const OptimRows& x, std::int64_t i, Lane<D> lane) const {
    V w = lane.load(x.w + i);
    V h = lane.load(x.g + i);
    if (k.decay != 0.0 && k.decoupled) w = hn::NegMulAdd(decay, w, w);
    if (k.decay != 0.0 && !k.decoupled) h = hn::MulAdd(decay, w, h);
    V m = hn::MulAdd(beta1, lane.load(x.first + i), hn::Mul(rest1, h));
    V u = hn::MulAdd(beta2, lane.load(x.second + i), hn::Mul(hn::Mul(rest2, h), h));
    if constexpr (Lane<D>::kIsWide) {  // see `flat_rows`
      m = hn::IfThenZeroElse(hn::Lt(hn::Abs(m), lane.of(std::numeric_limits<float>::min())), m);
    }
    lane.store(m, x.first + i);
    lane.store(u, x.second + i);
    if (x.most != nullptr) {
      u = hn::Max(u, lane.load(x.most + i));
      lane.store(u, x.most + i);
    }
    lane.store(stepped(lane, w, rate, hn::Div(m, hn::Add(hn::Sqrt(u), eps))), x.w + i);
  }
};

// The arguments are copies, which no store to the rows can alias.
template <class D>
void flat_run(const OptimRule rule, const OptimRows rows) {
  constexpr std::int64_t kLanes = Lane<D>::kLanes;
  const AdamTerms<D> terms(rule);
  const std::int64_t n = rows.count * rows.cols;
  std::int64_t i = 0;
  for (; rule.adam && i + kLanes <= n; i += kLanes) terms.step(rule, rows, i, {kLanes});
  for (; i + kLanes <= n; i += kLanes) flat_sgd(rule, rows, i, Lane<D>{kLanes});
  if (i == n) return;
  rule.adam ? terms.step(rule, rows, i, {n - i}) : flat_sgd(rule, rows, i, Lane<D>{n - i});
}

// From this `eps` on, Adam computes in float32: squares that underflow there are lost beside it.
constexpr double kLeastFloatEps = 1e-12;

// The moments of idle rows decay to 0, not to subnormal numbers. Beside a tiny `eps`, a subnormal
// second moment still matters, so the step in double flushes only the first.
inline void flat_rows(const OptimRule& rule, const OptimRows& rows) {
  if (rule.adam && rule.eps < kLeastFloatEps) return flat_run<Wide>(rule, rows);
  const SubnormalScope flush(SubnormalMode::flush);
  flat_run<hn::ScalableTag<float>>(rule, rows);
}

}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#endif
