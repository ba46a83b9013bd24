#include "backend/cpu/simd/loss.hpp"

#include <algorithm>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "backend/cpu/simd/loss.cpp"
#include "hwy/foreach_target.h"
// Highway's headers follow foreach_target, which sets their target.
#include "backend/cpu/simd/ball_block-inl.hpp"
#include "backend/cpu/simd/math-inl.hpp"
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace {

HWY_INLINE void narrow(W v, float* out) { hn::StoreU(hn::DemoteTo(Narrow(), v), Narrow(), out); }

struct Evaluated {
  W term;
  W slope;
};

// Σ of f's terms, its slopes times `factor` to g. The last, partial vector goes through copies.
template <class F>
HWY_INLINE double run(const float* p, const float* t, std::int64_t n, double factor, float* g,
                      F f) {
  const Wide d;
  const W scale = hn::Set(d, factor);
  W sum = hn::Zero(d);
  std::int64_t i = 0;
  for (; i + kWideLanes <= n; i += kWideLanes) {
    const Evaluated at = f(load_wide(p + i), load_wide(t + i));
    sum = hn::Add(sum, at.term);
    if (g != nullptr) narrow(hn::Mul(scale, at.slope), g + i);
  }
  double total = hn::GetLane(hn::SumOfLanes(d, sum));
  if (i >= n) return total;
  HWY_ALIGN float rest_p[kWideLanes] = {};
  HWY_ALIGN float rest_t[kWideLanes] = {};
  HWY_ALIGN float rest_g[kWideLanes];
  HWY_ALIGN double terms[kWideLanes];
  std::copy(p + i, p + n, rest_p);
  std::copy(t + i, t + n, rest_t);
  const Evaluated at = f(load_wide(rest_p), load_wide(rest_t));
  hn::Store(at.term, d, terms);
  narrow(hn::Mul(scale, at.slope), rest_g);
  for (std::int64_t k = 0; k < n - i; ++k) total += terms[k];
  if (g != nullptr) std::copy(rest_g, rest_g + (n - i), g + i);
  return total;
}

struct Squared {
  HWY_INLINE Evaluated operator()(W p, W t) const {
    const W difference = hn::Sub(p, t);
    return {hn::Mul(difference, difference), difference};
  }
};

double squared_error(const float* p, const float* t, std::int64_t n, double factor, float* g) {
  return run(p, t, n, factor, g, Squared());
}

// softplus(z) − τz as log1p(e^−|z|) + (1−τ)max(z, 0) + τ·max(−z, 0): terms that are not negative
// and so do not cancel.
struct Logistic {
  LogisticTerms terms;
  W* product;  // if not null, it gathers Π(1 + e^−|z|) − 1, and the terms lack their logarithm
  HWY_INLINE Evaluated operator()(W p, W t) const {
    const Wide d;
    const W zero = hn::Zero(d);
    const W one = hn::Set(d, 1.0);
    const W z = hn::MulAdd(hn::Set(d, terms.slope), p, hn::Set(d, terms.shift));
    W tau = hn::IfThenElse(hn::Lt(t, hn::Set(d, terms.low)), hn::Set(d, terms.low), t);
    tau = hn::IfThenElse(hn::Gt(tau, hn::Set(d, terms.high)), hn::Set(d, terms.high), tau);
    const W e = safe_exp(d, hn::Neg(hn::Abs(z)));
    const W right = hn::Mul(hn::Sub(one, tau), hn::Max(z, zero));
    const W left = hn::Mul(tau, hn::Max(hn::Neg(z), zero));
    if (product != nullptr) *product = hn::MulAdd(*product, hn::Add(one, e), e);
    const W term = hn::Add(product != nullptr ? zero : hn::Log1p(d, e), hn::Add(right, left));
    const W sigma = hn::Div(hn::IfThenElse(hn::Lt(z, zero), e, one), hn::Add(one, e));
    const auto lost = hn::IsNaN(z);
    return {hn::IfThenElse(lost, z, term), hn::IfThenElse(lost, z, hn::Sub(sigma, tau))};
  }
};

// A logarithm is taken once for many terms, of their product, which stays below 2⁵¹².
double logistic(const float* p, const float* t, std::int64_t n, const LogisticTerms& terms,
                double factor, float* g) {
  constexpr std::int64_t kFactors = 512;
  const std::int64_t whole = n / kWideLanes * kWideLanes;
  const auto at = [g](std::int64_t i) { return g == nullptr ? nullptr : g + i; };
  double sum = run(p + whole, t + whole, n - whole, factor, at(whole), Logistic{terms, nullptr});
  for (std::int64_t i = 0; i < whole; i += kFactors) {
    W product = hn::Zero(Wide());
    sum +=
        run(p + i, t + i, std::min(kFactors, whole - i), factor, at(i), Logistic{terms, &product});
    sum += hn::GetLane(hn::SumOfLanes(Wide(), hn::Log1p(Wide(), product)));
  }
  return sum;
}

}  // namespace
const LossTable kLoss{squared_error, logistic};
}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#define SPIRALTORCH_SIMD_TABLE kLoss
#define SPIRALTORCH_SIMD_GETTER loss_table
#include "backend/cpu/simd/getter.inc"
