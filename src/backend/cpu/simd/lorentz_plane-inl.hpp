// Geometry of the hyperboloid for κ = 1, in double, with one row per SIMD lane. The include guard
// is per target, as in Highway's headers.
//
// Two rows and the origin span a plane, in which all computation takes place; components orthogonal
// to it are only scaled. A point is stored as its distance from the origin and the angle of its
// ray. A tangent vector is stored in its point's frame, which is the origin's frame transported
// along the ray. This avoids differences of large numbers, however far out the points are.
#if defined(SPIRALTORCH_SIMD_LORENTZ_PLANE_INL) == defined(HWY_TARGET_TOGGLE)
#ifdef SPIRALTORCH_SIMD_LORENTZ_PLANE_INL
#undef SPIRALTORCH_SIMD_LORENTZ_PLANE_INL
#else
#define SPIRALTORCH_SIMD_LORENTZ_PLANE_INL
#endif

#include "backend/cpu/simd/ball_math-inl.hpp"
#include "spiraltorch/base/limits.hpp"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE::lorentz {

using Mask = hn::Mask<Wide>;

constexpr double kLongest = 85.0;               // longer than any geodesic between two points
constexpr double kMargin = 1.1769263341851e17;  // sinh and cosh of kLorentzMax
static_assert(kLorentzMax == 40.0);

HWY_INLINE W operator+(double a, W b) { return set(a) + b; }
HWY_INLINE W operator-(double a, W b) { return set(a) - b; }
HWY_INLINE W operator*(double a, W b) { return set(a) * b; }
HWY_INLINE W operator/(double a, W b) { return set(a) / b; }
HWY_INLINE W operator-(W a) { return hn::Neg(a); }
HWY_INLINE W zero() { return hn::Zero(Wide()); }
HWY_INLINE W pick(Mask first, W a, W b) { return hn::IfThenElse(first, a, b); }
/// 1/a, and 0 where a is 0.
HWY_INLINE W inverse_of(W a) { return ratio(set(1.0), a, zero()); }

/// The factor that clips a point at sinh ρ = s to the largest radius; 1 for a point inside.
HWY_INLINE W margin_factor(W s) {
  const Mask outside = s > set(kMargin * kBallSlack);
  return hn::AllFalse(Wide(), outside) ? set(1.0) : pick(outside, kMargin / s, set(1.0));
}

/// Components along a ray and across it.
struct Flat {
  W along = zero();
  W across = zero();
};

HWY_INLINE Flat pick(Mask first, const Flat& a, const Flat& b) {
  return {pick(first, a.along, b.along), pick(first, a.across, b.across)};
}
HWY_INLINE Flat scaled(const Flat& v, W by) { return {by * v.along, by * v.across}; }
HWY_INLINE W dot(const Flat& a, const Flat& b) { return a.along * b.along + a.across * b.across; }
HWY_INLINE W length_of(const Flat& v) { return hn::Sqrt(dot(v, v)); }

/// An angle between two rays.
struct Angle {
  W cos = set(1.0);
  W sin = zero();
};

HWY_INLINE Angle angle_of(const Flat& v, W length) {
  const W inverse = inverse_of(length);
  return {pick(length == zero(), set(1.0), inverse * v.along), inverse * v.across};
}

/// Expresses v in axes rotated by an angle. `turned_back` is the inverse.
HWY_INLINE Flat turned(const Flat& v, const Angle& by) {
  return {by.cos * v.along + by.sin * v.across, by.cos * v.across - by.sin * v.along};
}
HWY_INLINE Flat turned_back(const Flat& v, const Angle& by) { return turned(v, {by.cos, -by.sin}); }

/// A point's distance ρ from the origin.
struct Radius {
  W sinh = zero();
  W cosh = set(1.0);
  W clamp = set(1.0);  ///< the factor that clipped the point

  [[nodiscard]] HWY_INLINE W exp() const { return sinh + cosh; }
  [[nodiscard]] HWY_INLINE W tanh() const { return sinh / cosh; }
  [[nodiscard]] HWY_INLINE Mask is_inside() const { return clamp == set(1.0); }
};

/// The radius of a point from s = sinh ρ and its square, clipped to the largest radius.
HWY_INLINE Radius radius_of(W s, W square) {
  const W clamp = margin_factor(s);
  const Mask inside = clamp == set(1.0);
  return {pick(inside, s, set(kMargin)), pick(inside, hn::Sqrt(1.0 + square), set(kMargin)), clamp};
}

/// A signed length n with its hyperbolic functions.
struct Arc {
  W n = zero();
  W sinh = zero();
  W grown = zero();  ///< cosh n − 1

  /// sinh(n)/n − 1.
  [[nodiscard]] HWY_INLINE W excess() const {
    const W s = n * n;
    W series = zero();
    for (int k = 10; k > 0; k -= 2) series = 1.0 / (k * (k + 1)) * s * (1.0 + series);
    return pick(s > set(0.25), sinh / n - set(1.0), series);
  }
};

inline Arc arc_of(W n) {
  const W more = hn::Expm1(Wide(), hn::Abs(n)),
          less = more / (1.0 + more);  // e^|n| − 1, 1 − e^−|n|
  return {n, hn::CopySign(0.5 * (more + less), n), 0.5 * more * less};
}

/// The inputs of an operation. Components are along x's ray and across it, towards the second row.
struct PlaneInput {
  Radius x{};
  Radius y{};         ///< the second point, if there is one
  Angle ray{};        ///< the angle from x's ray to y's
  W more = zero();    ///< sinh²ρ(y) − sinh²ρ(x)
  Flat v{};           ///< the spatial coordinates of a vector at x
  W t = zero();       ///< a geodesic's parameter, or the time of `egrad2rgrad`'s operand
  W length = zero();  ///< norm of the first row, if it is not a point of the hyperboloid
  W g_time = zero();  ///< gradient of the result's time or scalar value
  Flat g{};           ///< gradient of the result's spatial coordinates
};

/// Returns the angle by which parallel transport from x to y rotates the frame; their rays are
/// `ray` apart. Uses Gauss' formulas for the triangle of x, y and the origin.
HWY_INLINE Angle frames_apart(const Radius& x, const Radius& y, const Angle& ray) {
  // Proportional to the cosine and sine of half the angle.
  const Flat half = pick(ray.cos < zero(), {ray.sin, 1.0 - ray.cos}, Flat{1.0 + ray.cos, ray.sin});
  const W p = half.along * (x.exp() + y.exp());
  const W q = half.across * (1.0 + x.exp() * y.exp());
  const W inverse = 1.0 / (p * p + q * q);
  return {(p - q) * (p + q) * inverse, 2.0 * p * q * inverse};
}

/// The geodesic from x to y.
struct Segment {
  W sinh, grown;    ///< sinh d and cosh d − 1, where d is the length
  Flat at_x, at_y;  ///< its direction at either end; 0 where the points coincide

  [[nodiscard]] HWY_INLINE Arc arc() const {
    return {hn::Log1p(Wide(), grown + sinh), sinh, grown};
  }
  [[nodiscard]] HWY_INLINE W half_tanh() const { return sinh / (2.0 + grown); }
  /// Returns 1 − tanh(d/2)·cos θ, where θ is the angle between a ray and the geodesic's direction
  /// there. It avoids cancellation far out, where both factors are nearly 1.
  [[nodiscard]] HWY_INLINE W less_than_one(const Flat& to) const {
    const W from_one = 2.0 / (2.0 + grown + sinh);
    return pick(to.along > zero(),
                from_one + half_tanh() * to.across * to.across / (1.0 + to.along),
                1.0 - half_tanh() * to.along);
  }
};

/// cosh d = cosh(ρy − ρx) + sinh ρx sinh ρy (1 − cos θ), by the law of cosines.
HWY_INLINE Segment segment_of(const PlaneInput& in) {
  const Radius &x = in.x, &y = in.y;
  const W cos = hn::Abs(in.ray.cos);
  const W versine = in.ray.sin * in.ray.sin / (1.0 + cos) + (cos - in.ray.cos);
  const W apart = ratio(in.more, x.cosh * y.sinh + y.cosh * x.sinh, zero());  // sinh(ρy − ρx)
  const W sum = x.cosh * y.cosh + x.sinh * y.sinh;                            // cosh(ρy + ρx)
  const W share = sum / (sum + x.cosh * x.cosh + y.sinh * y.sinh);  // 1/(1 + cosh(ρy − ρx))
  const W grown = apart * apart * share + x.sinh * y.sinh * versine;
  const W sinh = hn::Sqrt(grown * (2.0 + grown)), inverse = inverse_of(sinh);
  return {sinh, grown, scaled({apart - x.cosh * y.sinh * versine, y.sinh * in.ray.sin}, inverse),
          scaled({apart + y.cosh * x.sinh * versine, x.sinh * in.ray.sin}, inverse)};
}

/// Returns the point at distance n ≥ 0 from x in the unit direction `to`. Its component along x's
/// ray is sinh ρ cosh n + c cosh ρ sinh n, which cancels towards the origin. The equivalent ((1+c)
/// sinh(ρ+n) + (1−c) sinh(ρ−n))/2 does not.
HWY_INLINE Flat reached(const Radius& x, const Flat& to, const Arc& arc) {
  const W direct = x.sinh * (1.0 + arc.grown) + x.cosh * to.along * arc.sinh;
  const Mask cancels = hn::And(to.along<zero(), arc.n> set(1.0));
  if (hn::AllFalse(Wide(), cancels)) return {direct, to.across * arc.sinh};
  const W far = 1.0 - to.along, near = to.across * to.across / far;
  const W e = 1.0 + arc.grown + arc.sinh, more = x.exp() * e, less = x.exp() / e;
  const W inwards = 0.25 * (near * (more - 1.0 / more) + far * (less - 1.0 / less));
  return {pick(cancels, inwards, direct), to.across * arc.sinh};
}

/// A result that is a point.
struct Place {
  Flat at;
  Radius radius;  ///< before clipping

  /// The angle of its ray, measured from x's ray.
  [[nodiscard]] HWY_INLINE Angle ray() const { return angle_of(at, radius.sinh); }
};

HWY_INLINE Place place_of(const Flat& at) {
  const W length = length_of(at);
  return {at, {length, hn::Sqrt(1.0 + dot(at, at)), margin_factor(length)}};
}

/// A gradient with respect to the coordinates of a point, or of a vector at that point. It is
/// stored as a tangent vector there, plus its inner product with the point.
struct Covector {
  Flat flat;
  W normal;
};

HWY_INLINE Covector covector_of(const Radius& p, W time, const Flat& space) {
  const W grows = p.sinh * (time + space.along), fade = 1.0 / p.exp();
  return {{grows + fade * space.along, space.across}, grows + fade * time};
}

/// Returns the gradient with respect to an output point, as a tangent vector at that point.
HWY_INLINE Flat arriving(const Place& end, const PlaneInput& in) {
  const Flat g = covector_of(end.radius, in.g_time, turned(in.g, end.ray())).flat;
  return {pick(end.radius.is_inside(), g.along, zero()), end.radius.clamp * g.across};
}

/// Scales v by `stay` along the unit direction `to`, and by `stay + more` across it.
HWY_INLINE Flat stretched(const Flat& v, const Flat& to, W stay, W more) {
  const W side = more * (to.along * v.across - to.across * v.along);
  return {stay * v.along - to.across * side, stay * v.across + to.along * side};
}

/// Scales v by `whole − more` along the unit direction `to`, and by `whole` across it. `more` is
/// small, so no component is a difference of large numbers.
HWY_INLINE Flat narrowed(const Flat& v, const Flat& to, W whole, W more) {
  const W along = more * dot(to, v);
  return {whole * v.along - to.along * along, whole * v.across - to.across * along};
}

/// Returns a(to·b) − b(to·a), a term in the derivative of the parallel transport of a.
HWY_INLINE Flat swept(const Flat& a, const Flat& b, const Flat& to) {
  const W area = b.along * a.across - b.across * a.along;
  return {-to.across * area, to.along * area};
}

}  // namespace spiraltorch::cpu::HWY_NAMESPACE::lorentz
HWY_AFTER_NAMESPACE();

#endif
