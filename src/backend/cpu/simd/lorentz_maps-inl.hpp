// The coefficients of the hyperboloid's operations for κ = 1, with their derivatives in forward
// mode. Per-target include guard, as Highway's headers.
#if defined(SPIRALTORCH_SIMD_LORENTZ_MAPS_INL) == defined(HWY_TARGET_TOGGLE)
#ifdef SPIRALTORCH_SIMD_LORENTZ_MAPS_INL
#undef SPIRALTORCH_SIMD_LORENTZ_MAPS_INL
#else
#define SPIRALTORCH_SIMD_LORENTZ_MAPS_INL
#endif

#include <array>
#include <cstddef>

#include "backend/cpu/simd/ball_math-inl.hpp"
#include "spiraltorch/runtime/lorentz_op.hpp"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {

/// A number for each row, and its derivatives by N inputs.
template <std::size_t N>
struct Jet {
  W value;
  std::array<W, N> by;

  /// Input number k; a constant for k ≥ N.
  static HWY_INLINE Jet input(W x, std::size_t k = N) {
    Jet out{x, {}};
    for (std::size_t i = 0; i < N; ++i) out.by[i] = set(i == k ? 1.0 : 0.0);
    return out;
  }
  /// A function of this number, from its value and derivative.
  [[nodiscard]] HWY_INLINE Jet chain(W x, W slope) const {
    Jet out{x, {}};
    for (std::size_t i = 0; i < N; ++i) out.by[i] = slope * by[i];
    return out;
  }
  /// The same for a function of this number and b.
  [[nodiscard]] HWY_INLINE Jet chain(W x, W slope, const Jet& b, W b_slope) const {
    Jet out{x, {}};
    for (std::size_t i = 0; i < N; ++i) out.by[i] = hn::MulAdd(slope, by[i], b_slope * b.by[i]);
    return out;
  }

  HWY_INLINE Jet operator+(double c) const { return {value + set(c), by}; }
  HWY_INLINE Jet operator*(double c) const { return chain(value * set(c), set(c)); }
  HWY_INLINE Jet operator+(const Jet& b) const {
    return chain(value + b.value, set(1.0), b, set(1.0));
  }
  HWY_INLINE Jet operator-(const Jet& b) const {
    return chain(value - b.value, set(1.0), b, set(-1.0));
  }
  HWY_INLINE Jet operator*(const Jet& b) const { return chain(value * b.value, b.value, b, value); }
  HWY_INLINE Jet operator/(const Jet& b) const {
    const W inverse = set(1.0) / b.value, quotient = value * inverse;
    return chain(quotient, inverse, b, hn::Neg(quotient * inverse));
  }

  /// √(1 + n): the time of a point of squared length n.
  [[nodiscard]] HWY_INLINE Jet time() const {
    const W root = hn::Sqrt(set(1.0) + value);
    return chain(root, set(0.5) / root);
  }
  /// sinh(√n)/√n and cosh √n by their series, to 13 digits for n ≤ 64.
  [[nodiscard]] HWY_INLINE std::array<Jet, 2> sinh_ratio_and_cosh() const {
    static constexpr auto kSeries = [] {
      std::array<double, 20> terms{1.0};
      for (std::size_t k = 1; k < terms.size(); ++k) {
        terms[k] = terms[k - 1] / static_cast<double>(2 * k * (2 * k + 1));
      }
      return terms;
    }();
    W sum = set(0.0), slope = sum;
    for (std::size_t k = kSeries.size(); k-- > 0;) {
      slope = hn::MulAdd(slope, value, sum);
      sum = hn::MulAdd(sum, value, set(kSeries[k]));
    }
    return {chain(sum, slope), chain(hn::MulAdd(value + value, slope, sum), set(0.5) * sum)};
  }
  [[nodiscard]] HWY_INLINE Jet sinh_ratio() const { return sinh_ratio_and_cosh()[0]; }
  /// asinh(√n)/√n.
  [[nodiscard]] HWY_INLINE Jet asinh_ratio() const {
    const W root = hn::Sqrt(value), x = ratio(asinh_of(root), root, set(1.0));
    const W slope = (set(1.0) / hn::Sqrt(set(1.0) + value) - x) / (value + value);
    const W series = hn::MulAdd(value, set(3.0 / 20), set(-1.0 / 6));
    return chain(x, hn::IfThenElse(value < set(1e-5), series, slope));
  }
};

/// A result is Σ on[k]·row[k] in space, and `number` is its time or the result itself. The rows
/// are the point a, then s = b − a if there is a second point, then the vector v.
template <std::size_t K, std::size_t N>
struct Combined {
  std::array<Jet<N>, K> on;
  Jet<N> number;
  W size;  ///< the row is accurate if this is at most 1
};

// Squared lengths sinh²ρ up to which float32 results are accurate. Distances lose e^2ρ of double's
// precision, and maps between two points up to e^4ρ.
constexpr double kFarDistance = 1.2e8;  // ρ = 10
constexpr double kFarMap = 745.0;       // ρ = 4

// Two points, from the products aa, as and ss.
template <std::size_t N>
struct Chord {
  Jet<N> x0, y0;
  Jet<N> delta;  ///< y₀ − x₀
  Jet<N> m;      ///< sinh² of half the distance
  W farthest;

  HWY_INLINE Chord(const Jet<N>& aa, const Jet<N>& as, const Jet<N>& ss)
      : x0(aa.time()),
        y0((aa + (as * 2 + ss)).time()),
        delta((as * 2 + ss) / (x0 + y0)),
        m((ss - delta * delta) * 0.25),
        farthest(hn::Max(aa.value, aa.value + (as * 2 + ss).value)) {
    m.value = hn::Max(m.value, set(0.0));
  }
};

/// Of one row, from its square.
template <std::size_t N>
HWY_INLINE Combined<1, N> combine(LorentzOp op, const std::array<Jet<N>, 2>& products) {
  const Jet<N>& aa = products[0];
  const Jet<N> zero = Jet<N>::input(set(0.0)), one = zero + 1;
  const W size = aa.value * set(1 / kFarDistance);
  if (op == LorentzOp::expmap0) {
    const auto both = aa.sinh_ratio_and_cosh();
    return {{both[0]}, both[1], aa.value * set(1.0 / 64)};
  }
  if (op == LorentzOp::logmap0) return {{aa.asinh_ratio()}, zero, size};
  if (op == LorentzOp::to_poincare) return {{one / (aa.time() + 1)}, zero, size};
  if (op == LorentzOp::conformal_factor) return {{zero}, aa.time() + 1, size};
  return {{one}, aa.time(), size};
}

/// Of two rows, from their three products and t: a geodesic's parameter, or a gradient's time.
template <std::size_t N>
HWY_INLINE Combined<2, N> combine(LorentzOp op, const std::array<Jet<N>, 4>& products) {
  const auto& [aa, as, ss, t] = products;  // av and vv, if the second row is a vector
  const Jet<N> zero = Jet<N>::input(set(0.0));
  if (op == LorentzOp::expmap || op == LorentzOp::egrad2rgrad) {
    const Jet<N> x0 = aa.time();
    const W size = aa.value * set(1 / kFarMap);
    if (op == LorentzOp::egrad2rgrad) {
      const Jet<N> normal = x0 * t + as;
      return {{normal, zero + 1}, normal * x0 - t, size};
    }
    const Jet<N> v0 = as / x0, squared = ss - v0 * v0;
    const auto [on_v, on_x] = squared.sinh_ratio_and_cosh();
    return {{on_x, on_v}, on_x * x0 + on_v * v0, hn::Max(size, squared.value * set(1.0 / 16))};
  }
  const Chord<N> c(aa, as, ss);
  if (op == LorentzOp::dist) {
    const W root = hn::Sqrt(c.m.value);
    const W slope = ratio(set(1.0), root * hn::Sqrt(set(1.0) + c.m.value), set(0.0));
    return {{zero, zero},
            c.m.chain(set(2.0) * asinh_of(root), slope),
            c.farthest * set(1 / kFarDistance)};
  }
  const Jet<N> arc = c.m.asinh_ratio();
  const W size = c.farthest * set(1 / kFarMap);
  if (op == LorentzOp::logmap) {
    const Jet<N> on_s = arc / c.m.time(), on_x = on_s * c.m * -2;
    return {{on_x, on_s}, on_x * c.x0 + on_s * c.delta, size};
  }
  const Jet<N> squared = c.m * arc * arc * 4;
  if (op == LorentzOp::squared_dist) {
    return {{zero, zero}, squared, c.farthest * set(1 / kFarDistance)};
  }
  const Jet<N> rest = t * -1 + 1, whole = squared.sinh_ratio();
  const Jet<N> on_x = rest * (rest * rest * squared).sinh_ratio() / whole;
  const Jet<N> on_y = t * (t * t * squared).sinh_ratio() / whole;
  return {{on_x + on_y, on_y},
          on_x * c.x0 + on_y * c.y0,
          hn::Max(size, hn::Max(t.value, rest.value))};  // beyond the ends the sum cancels
}

/// Parallel transport, v + ⟨y, v⟩(x + y)/(1 + cosh d).
template <std::size_t N>
HWY_INLINE Combined<3, N> combine(LorentzOp /*op*/, const std::array<Jet<N>, 7>& products) {
  const auto& [aa, as, ss, av, sv, vv, t] = products;
  const Chord<N> c(aa, as, ss);
  const Jet<N> v0 = av / c.x0, on_sum = (sv - c.delta * v0) / (c.m * 2 + 2);
  return {{on_sum * 2, on_sum, Jet<N>::input(set(1.0))},
          v0 + on_sum * (c.x0 + c.y0),
          c.farthest * set(1 / kFarMap)};
}

}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#endif
