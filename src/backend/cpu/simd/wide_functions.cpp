// Sines and powers. Elements outside the range of a vector formula go to the C library.
#include "backend/cpu/simd/wide_functions.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <numbers>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "backend/cpu/simd/wide_functions.cpp"
#include "hwy/foreach_target.h"
// Highway's headers follow foreach_target, which sets their target.
#include "backend/cpu/simd/math-inl.hpp"
#include "backend/cpu/simd/row_group-inl.hpp"
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace {

struct Interval {
  float low, high;
};

// Applies `vector` to the elements within `range`, and `scalar` to the others.
template <class Vector, class Scalar>
HWY_INLINE void map_wide(const WideRun run, Interval range, Vector vector, Scalar scalar) {
  const auto step = [&](const float* x, const float* factors, float* out) HWY_ATTR {
    const hn::ScalableTag<float> d;
    Doubles y = vector(load(x));
    for (const float* at = x; at < x + kLanes; at += hn::MaxLanes(d)) {  // two passes without SIMD
      const auto above = hn::Ge(hn::LoadU(d, at), hn::Set(d, range.low));
      if (hn::AllTrue(d, hn::And(above, hn::Le(hn::LoadU(d, at), hn::Set(d, range.high)))))
        continue;
      std::array<double, kLanes> each{};
      store(y, each.data());
      for (std::size_t k = 0; k < each.size(); ++k) {
        if (!(x[k] >= range.low && x[k] <= range.high)) each[k] = scalar(x[k]);
      }
      y = load(each.data());
    }
    store(run.factors == nullptr ? y : y * load(factors), out);
  };

  const float* factors = run.factors == nullptr ? run.x : run.factors;
  std::int64_t i = 0;
  for (; i + kLanes <= run.n; i += kLanes) step(run.x + i, factors + i, run.out + i);
  if (i == run.n) return;
  std::array<std::array<float, kLanes>, 2> rest{};
  rest[0].fill(1.0F);
  std::copy(run.x + i, run.x + run.n, rest[0].begin());
  std::copy(factors + i, factors + run.n, rest[1].begin());
  step(rest[0].data(), rest[1].data(), rest[0].data());
  std::copy_n(rest[0].begin(), run.n - i, run.out + i);
}

// y, negated where the last bit of `whole` is set.
HWY_INLINE W negated_if_odd(W y, W whole) {
  const hn::RebindToUnsigned<Wide> bits;
  return hn::Xor(y, hn::BitCast(Wide(), hn::ShiftLeft<63>(hn::BitCast(bits, whole))));
}

// (sin r / r − 1)/r² in powers of r²: a least-squares fit of the relative error for |r| ≤ π/2, at
// Chebyshev's nodes. That error is below 10⁻¹⁰, a thousandth of float32's last digit.
constexpr std::array kSine{-0.1666666662486, 0.008333331067146, -0.0001984086375063,
                           2.752518760848e-06, -2.388583976703e-08};

// Reduces x to x − nπ as Cody and Waite (1980) do. π is split into two parts, and the first has 33
// bits, so that subtracting its multiple is exact.
void sine(const WideRun& run, double phase) {
  const auto vector = [phase](Doubles x) HWY_ATTR {
    constexpr double kRounder = 0x1.8p52;  // adding it rounds to an integer
    const Doubles whole = fused(x, std::numbers::inv_pi, phase) + kRounder;
    const Doubles n = whole - kRounder - phase;
    const Doubles r = fused(n, -1.2154201013012384e-10, fused(n, -0x1.921fb544p1, x));
    const Doubles square = r * r;
    const Doubles fourth = square * square;  // Estrin's scheme shortens the dependency chain
    const Doubles high = fused(fourth, kSine[4], fused(square, kSine[3], kSine[2]));
    const Doubles series = fused(high, fourth, fused(square, kSine[1], kSine[0]));
    const Doubles sum = r * fused(series, square, 1.0);
    return Doubles(negated_if_odd(sum.low, whole.low), negated_if_odd(sum.high, whole.high));
  };
  map_wide(run, {-1e5F, 1e5F}, vector,
           [phase](double x) { return phase == 0.0 ? std::sin(x) : std::cos(x); });
}

// Exponents that are small multiples of ½ use repeated multiplication. Such powers of a float32
// stay within double's range.
void power(const WideRun& run, double exponent, double scale) {
  constexpr Interval kPositive{std::numeric_limits<float>::min(),
                               std::numeric_limits<float>::max()};
  const auto scalar = [=](double x) { return scale * std::pow(x, exponent); };
  const double size = std::abs(exponent);
  if (size <= 6.0 && 2.0 * size == std::floor(2.0 * size)) {
    const int factors = static_cast<int>(size);
    const auto vector = [=](Doubles x) HWY_ATTR {
      Doubles product = size == factors ? 1.0 : root(x);
      for (int k = 0; k < factors; ++k) product = product * x;
      return exponent < 0.0 ? scale / product : scale * product;
    };
    return map_wide(run, size == factors ? Interval{-kPositive.high, kPositive.high} : kPositive,
                    vector, scalar);
  }
  const auto vector = [=](Doubles x) HWY_ATTR {
    const Doubles log = Doubles(hn::Log(Wide(), x.low), hn::Log(Wide(), x.high)) * exponent;
    return scale * Doubles(safe_exp(Wide(), log.low), safe_exp(Wide(), log.high));
  };
  map_wide(run, std::isfinite(exponent) ? kPositive : Interval{1.0F, 0.0F}, vector, scalar);
}

}  // namespace
const WideFunctionsTable kWideFunctions{sine, power};
}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#define SPIRALTORCH_SIMD_TABLE kWideFunctions
#define SPIRALTORCH_SIMD_GETTER wide_functions_table
#include "backend/cpu/simd/getter.inc"
