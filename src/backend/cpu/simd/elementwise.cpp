#include "backend/cpu/simd/elementwise.hpp"

#include <limits>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "backend/cpu/simd/elementwise.cpp"
#include "hwy/foreach_target.h"
// Highway's headers follow foreach_target, which sets their target.
#include "backend/cpu/simd/math-inl.hpp"
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace {

namespace hn = hwy::HWY_NAMESPACE;
using D = hn::ScalableTag<float>;
using V = hn::Vec<D>;

// A vector and what an expression of the shared table may do with it.
struct Lanes {
  V v;
  HWY_INLINE Lanes(V x) : v(x) {}
  HWY_INLINE Lanes(double x) : v(hn::Set(D(), static_cast<float>(x))) {}
};
using Where = hn::Mask<D>;
HWY_INLINE Lanes operator+(Lanes a, Lanes b) { return hn::Add(a.v, b.v); }
HWY_INLINE Lanes operator-(Lanes a, Lanes b) { return hn::Sub(a.v, b.v); }
HWY_INLINE Lanes operator*(Lanes a, Lanes b) { return hn::Mul(a.v, b.v); }
HWY_INLINE Lanes operator/(Lanes a, Lanes b) { return hn::Div(a.v, b.v); }
HWY_INLINE Lanes operator-(Lanes a) { return hn::Neg(a.v); }
HWY_INLINE Where operator<(Lanes a, Lanes b) { return hn::Lt(a.v, b.v); }
HWY_INLINE Where operator>(Lanes a, Lanes b) { return hn::Gt(a.v, b.v); }
HWY_INLINE Where operator<=(Lanes a, Lanes b) { return hn::Le(a.v, b.v); }
HWY_INLINE Where operator>=(Lanes a, Lanes b) { return hn::Ge(a.v, b.v); }
HWY_INLINE Where operator==(Lanes a, Lanes b) { return hn::Eq(a.v, b.v); }
// A mask may be a builtin type, whose operators are its own: the table writes both(x, y).
HWY_INLINE Where both(Where a, Where b) { return hn::And(a, b); }
HWY_INLINE Lanes select(Lanes no, Lanes yes, Where where) {
  return hn::IfThenElse(where, yes.v, no.v);
}
HWY_INLINE Lanes fma(Lanes a, Lanes b, Lanes c) { return hn::MulAdd(a.v, b.v, c.v); }
HWY_INLINE Lanes keep_nan(Lanes, Lanes b) { return b; }  // comparisons did already
HWY_INLINE Lanes st_div(Lanes a, Lanes b) { return hn::Div(a.v, b.v); }
HWY_INLINE Lanes st_abs(Lanes a) { return hn::Abs(a.v); }
HWY_INLINE Lanes st_floor(Lanes a) { return hn::Floor(a.v); }
HWY_INLINE Lanes st_round(Lanes a) { return hn::Round(a.v); }
HWY_INLINE Lanes st_exp(Lanes a) { return safe_exp(D(), a.v); }
HWY_INLINE Lanes st_log(Lanes a) { return safe_log(D(), a.v); }

// tanh |x| = m/(m + 2) with m = e^2|x| − 1 = 2ⁿ·(e^2r − 1) + (2ⁿ − 1), where |x| = n·ln(2)/2 + r.
HWY_INLINE Lanes st_tanh(Lanes x) {
  const Lanes a = select(st_abs(x), 10.0, st_abs(x) > 10.0);  // 1 from there on; a NaN stays

  // Adding this rounds to an integer, and leaves the exponent field of 2ⁿ in the lowest bits.
  constexpr double kShift = 0x1.8p23 + 127;
  const Lanes shifted = fma(a, 2.885390081777927, kShift), n = shifted - kShift;
  const hn::RebindToUnsigned<D> bits;
  const Lanes power = hn::BitCast(D(), hn::ShiftLeft<23>(hn::BitCast(bits, shifted.v)));
  const Lanes r = fma(n, 1.0609722e-4, fma(n, -0.3466796875, a));

  // Taylor's series of (e^2r − 1)/2, and half of m.
  Lanes sum = fma(4.0 / 315, r, 2.0 / 45);
  for (const double c : {2.0 / 15, 1.0 / 3, 2.0 / 3, 1.0}) {
    sum = fma(sum, r, c);
  }
  const Lanes half = fma(fma(sum, r * r, r), power, fma(power, 0.5, -0.5));
  return hn::CopySignToAbs((half / (half + 1.0)).v, x.v);
}

// Φ from erfc(z) = t·exp(-z² + P(t)), t = 1/(1 + z/2), for z = |x|/√2 within 1.2e-7 relatively:
// Press et al., Numerical Recipes in C, 2nd ed., 6.2.
HWY_INLINE Lanes st_cdf(Lanes x) {
  const Lanes z = st_abs(x) * 0.7071067811865476;
  const Lanes t = Lanes(1.0) / fma(0.5, z, 1.0);
  Lanes p = fma(0.17087277, t, -0.82215223);
  for (const double c : {1.48851587, -1.13520398, 0.27886807, -0.18628806, 0.09678418, 0.37409196,
                         1.00002368, -1.26551223}) {
    p = fma(p, t, c);
  }
  const Lanes half = t * st_exp(p - z * z) * 0.5;
  return select(1.0 - half, half, x < 0.0);
}
// σ(2u) = ½(1 + tanh u), u = √(2/π)(x + 0.044715x³), and the derivative of x·σ(2u): by e^−2|u|, in
// which neither 1 + tanh nor 1 − tanh² cancels.
HWY_INLINE Lanes st_gelu_share(Lanes x) {
  const Lanes u = 0.7978845608 * x * fma(0.044715 * x, x, 1.0);
  const Lanes e = st_exp(-2.0 * st_abs(u));
  return select(1.0, e, u < 0.0) / (1.0 + e);
}
HWY_INLINE Lanes st_gelu_tanh_slope(Lanes x) {
  const Lanes u = 0.7978845608 * x * fma(0.044715 * x, x, 1.0);
  const Lanes e = st_exp(-2.0 * st_abs(u));
  const Lanes rise = 1.5957691216 * x * fma(0.134145 * x, x, 1.0);
  const Lanes below = 1.0 / (1.0 + e);
  // Where e is 0 the rise may be infinite.
  const Lanes more = select(e * below * below * rise, 0.0, e == 0.0);
  return fma(select(1.0, e, u < 0.0), below, more);
}
HWY_INLINE Lanes st_sqrt(Lanes a) { return hn::Sqrt(a.v); }
HWY_INLINE Lanes st_copysign(Lanes a, Lanes b) { return hn::CopySign(a.v, b.v); }

// The functions below have twins in gpu/wgsl/math_hyperbolic.wgsl.

// Goldberg (1991), theorem 4: the quotient undoes the rounding of 1 + x.
HWY_INLINE Lanes st_log1p(Lanes x) {
  const Lanes sum = 1.0 + x;
  return select(st_log(sum) * select(x / (sum - 1.0), 1.0, x > 1.0e9), x, sum == 1.0);
}
HWY_INLINE Lanes st_expm1(Lanes x) {
  const Lanes y = hn::Expm1(D(), select(x, 89.0, x > 89.0).v);
  return select(x, y, st_abs(x) > 1.0e-9);  // also passes a NaN
}

// Above 20, e^−|x| is lost in rounding, and e^|x| is taken by halves: it overflows before ½e^|x|.
HWY_INLINE Lanes st_sinh(Lanes x) {
  const Lanes a = st_abs(x);
  const Where large = a > 20.0;
  const Lanes m = st_expm1(select(a, 0.5 * a, large));
  const Lanes e = m + 1.0;
  return st_copysign(select(0.5 * (m + m / e), 0.5 * e * e, large), x);
}
HWY_INLINE Lanes st_cosh(Lanes x) {
  const Lanes a = st_abs(x);
  const Where large = a > 20.0;
  const Lanes e = st_exp(select(a, 0.5 * a, large));
  return select(0.5 * (e + 1.0 / e), 0.5 * e * e, large);
}

// Above 10⁹ both are ln x + ln 2, which avoids the overflow of x².
HWY_INLINE Lanes st_asinh(Lanes x) {
  const Lanes a = st_abs(x);
  const Where large = a > 1.0e9;
  const Lanes rest = a + a * a / (1.0 + st_sqrt(fma(a, a, 1.0)));
  return st_copysign(st_log1p(select(rest, a, large)) + select(0.0, 0.69314718056, large), x);
}
HWY_INLINE Lanes st_acosh(Lanes x) {
  const Where large = x > 1.0e9;
  const Lanes rest = fma(st_sqrt(x - 1.0), st_sqrt(x + 1.0), x - 1.0);
  return st_log1p(select(rest, x, large)) + select(0.0, 0.69314718056, large);
}

// The angle within the first octant, reflected to where (x, y) lies.
HWY_INLINE Lanes st_atan2(Lanes y, Lanes x) {
  const Where steep = st_abs(y) > st_abs(x);
  const Lanes low = st_abs(select(y, x, steep));
  const Lanes high = st_abs(select(x, y, steep));
  const Lanes slope = select(select(low / high, 1.0, low == high), 0.0, high == 0.0);
  Lanes angle = hn::Atan(D(), slope.v);
  angle = select(angle, 1.57079632679 - angle, steep);
  angle = select(angle, 3.14159265359 - angle, st_copysign(1.0, x) < 0.0);
  return select(x + y, st_copysign(angle, y), low <= high);  // unordered: one is NaN
}
// x/(x² + y²), the derivative of atan2 by y, without overflow; 0 at the origin.
HWY_INLINE Lanes st_atan2_slope(Lanes y, Lanes x) {
  const Lanes high = st_abs(select(x, y, st_abs(y) > st_abs(x)));
  const Lanes u = x / high;
  const Lanes v = y / high;
  return select(u / fma(u, u, v * v) / high, 0.0, both(x == 0.0, y == 0.0));
}

namespace expression {
#define SPIRALTORCH_UNARY(name, ...)                               \
  struct name {                                                    \
    static HWY_INLINE V apply(V x, const float* p) {               \
      const Lanes a = x;                                           \
      [[maybe_unused]] const Lanes p0 = static_cast<double>(p[0]); \
      [[maybe_unused]] const Lanes p1 = static_cast<double>(p[1]); \
      return Lanes(__VA_ARGS__).v;                                 \
    }                                                              \
  };
#define SPIRALTORCH_BINARY(name, ...)                              \
  struct name {                                                    \
    static HWY_INLINE V apply(V x, V y, const float* p) {          \
      const Lanes a = x;                                           \
      const Lanes b = y;                                           \
      [[maybe_unused]] const Lanes p0 = static_cast<double>(p[0]); \
      [[maybe_unused]] const Lanes p1 = static_cast<double>(p[1]); \
      return Lanes(__VA_ARGS__).v;                                 \
    }                                                              \
  };
#include "backend/expressions.inc"
}  // namespace expression

// Elements past the last whole vector go through a small buffer, so that every element sees the
// same instructions wherever it stands.
template <class Op>
void tail(const Run& run, std::int64_t done) {
  const D d;
  HWY_ALIGN float a[hn::MaxLanes(D())] = {};
  HWY_ALIGN float b[hn::MaxLanes(D())] = {};
  const std::int64_t rest = run.n - done;
  for (std::int64_t i = 0; i < rest; ++i) {
    a[i] = run.a[(done + i) * run.a_step];
    if (run.b != nullptr) b[i] = run.b[(done + i) * run.b_step];
  }
  if constexpr (requires { Op::apply(V(), run.params); }) {
    hn::Store(Op::apply(hn::Load(d, a), run.params), d, a);
  } else {
    hn::Store(Op::apply(hn::Load(d, a), hn::Load(d, b), run.params), d, a);
  }
  for (std::int64_t i = 0; i < rest; ++i) run.out[done + i] = a[i];
}

template <class Op>
void unary(const Run& run) {
  const D d;
  const auto lanes = static_cast<std::int64_t>(hn::Lanes(d));
  std::int64_t i = 0;
  if (run.stream) {
    for (; i + lanes <= run.n; i += lanes) {
      hn::Stream(Op::apply(hn::LoadU(d, run.a + i), run.params), d, run.out + i);
    }
  } else {
    for (; i + lanes <= run.n; i += lanes) {
      hn::StoreU(Op::apply(hn::LoadU(d, run.a + i), run.params), d, run.out + i);
    }
  }
  if (i < run.n) tail<Op>(run, i);
}

template <class Op, class LoadA, class LoadB>
HWY_INLINE std::int64_t binary_loop(const Run& run, LoadA load_a, LoadB load_b) {
  const D d;
  const auto lanes = static_cast<std::int64_t>(hn::Lanes(d));
  std::int64_t i = 0;
  if (run.stream) {
    for (; i + lanes <= run.n; i += lanes) {
      hn::Stream(Op::apply(load_a(i), load_b(i), run.params), d, run.out + i);
    }
  } else {
    for (; i + lanes <= run.n; i += lanes) {
      hn::StoreU(Op::apply(load_a(i), load_b(i), run.params), d, run.out + i);
    }
  }
  return i;
}

struct LoadEach {
  const float* from;
  HWY_INLINE V operator()(std::int64_t i) const { return hn::LoadU(D(), from + i); }
};
struct LoadFirst {
  V value;
  HWY_INLINE V operator()(std::int64_t) const { return value; }
};

template <class Op>
void binary(const Run& run) {
  const D d;
  std::int64_t done = 0;
  if (run.a_step != 0 && run.b_step != 0) {
    done = binary_loop<Op>(run, LoadEach{run.a}, LoadEach{run.b});
  } else if (run.a_step != 0) {
    done = binary_loop<Op>(run, LoadEach{run.a}, LoadFirst{hn::Set(d, *run.b)});
  } else if (run.b_step != 0) {
    done = binary_loop<Op>(run, LoadFirst{hn::Set(d, *run.a)}, LoadEach{run.b});
  } else {
    done = binary_loop<Op>(run, LoadFirst{hn::Set(d, *run.a)}, LoadFirst{hn::Set(d, *run.b)});
  }
  if (done < run.n) tail<Op>(run, done);
}

constexpr ElementwiseTable kTable{{
#define SPIRALTORCH_UNARY(name, ...)
#define SPIRALTORCH_BINARY(name, ...) binary<expression::name>,
#include "backend/expressions.inc"
                                  },
                                  {
#define SPIRALTORCH_UNARY(name, ...) unary<expression::name>,
#define SPIRALTORCH_BINARY(name, ...)
#include "backend/expressions.inc"
                                  }};

}  // namespace
const ElementwiseTable kElementwise = kTable;
}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#define SPIRALTORCH_SIMD_TABLE kElementwise
#define SPIRALTORCH_SIMD_GETTER elementwise_table
#include "backend/cpu/simd/getter.inc"
