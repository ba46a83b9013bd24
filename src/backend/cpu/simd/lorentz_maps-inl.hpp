// The hyperboloid's operations and their gradients in the plane spanned by their rows, for κ = 1.
// The include guard is per target, as in Highway's headers.
#if defined(SPIRALTORCH_SIMD_LORENTZ_MAPS_INL) == defined(HWY_TARGET_TOGGLE)
#ifdef SPIRALTORCH_SIMD_LORENTZ_MAPS_INL
#undef SPIRALTORCH_SIMD_LORENTZ_MAPS_INL
#else
#define SPIRALTORCH_SIMD_LORENTZ_MAPS_INL
#endif

#include <array>

#include "backend/cpu/simd/lorentz_plane-inl.hpp"
#include "backend/cpu/simd/lorentz_rows.hpp"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE::lorentz {

/// A result, or the gradient with respect to an operand. Its spatial part is a linear combination
/// of the unit vectors along and across x's ray, the point y, and the out-of-plane components of
/// the vector v and of the output gradient g.
struct Mix {
  Flat flat{};
  W time = zero();  ///< the time coordinate, or the value of a scalar result
  W y = zero();
  W v = zero();
  W g = zero();
};

/// The gradients with respect to each operand, in order.
using Gradients = std::array<Mix, 3>;

HWY_INLINE Gradients gradients_of(const Mix& first, const Mix& second = {}, const Mix& third = {}) {
  return {first, second, third};
}

HWY_INLINE Flat vector_of(const PlaneInput& in) { return {in.v.along / in.x.cosh, in.v.across}; }

HWY_INLINE Mix tangent_at(const Radius& x, const Flat& v) {
  return {{v.along * x.cosh, v.across}, v.along * x.sinh};
}

HWY_INLINE Mix value_of(const Place& end) {
  return {scaled(end.at, end.radius.clamp),
          pick(end.radius.is_inside(), end.radius.cosh, set(kMargin))};
}

/// Converts a tangent vector at x to the gradient with respect to a vector's spatial coordinates.
/// `g` is as in Mix.
HWY_INLINE Mix by_vector(const Radius& x, const Flat& c, W g) {
  return {.flat = {c.along / x.cosh, c.across}, .g = g};
}
/// Converts a tangent vector at x to the gradient with respect to x's spatial coordinates.
HWY_INLINE Mix by_point(const Radius& x, const Flat& c, W g = zero(), W v = zero()) {
  return {.flat = {pick(x.is_inside(), c.along / x.cosh, zero()), x.clamp * c.across},
          .v = x.clamp * v,
          .g = x.clamp * g};
}
/// Like `by_point`, for the second point y, whose frame is rotated by the angle between the rays.
HWY_INLINE Mix by_other(const PlaneInput& in, const Flat& c, W g = zero(), W v = zero()) {
  Mix row = by_point(in.y, c, g, v);
  row.flat = turned_back(row.flat, in.ray);
  return row;
}

/// exp(v) at the origin, v being the first row.
inline Place expmap0(const PlaneInput& in) {
  const Arc arc = arc_of(hn::Min(in.length, set(kLongest)));
  return {{arc.sinh}, {arc.sinh, 1.0 + arc.grown, margin_factor(arc.sinh)}};
}

inline Gradients expmap0_gradients(const PlaneInput& in) {
  const Place end = expmap0(in);
  const Flat g = arriving(end, in);
  return gradients_of({{g.along, g.across * ratio(end.radius.sinh, in.length, set(1.0))}});
}

/// The exponential map exp_x(v).
struct Step {
  Flat v, to;
  W length;
  Arc arc;  ///< the step's length, capped at kLongest
  Place end;
};

inline Step step_of(const PlaneInput& in) {
  const Flat v = vector_of(in);
  const W length = length_of(v);
  const Flat to{ratio(v.along, length, zero()), ratio(v.across, length, zero())};
  const Arc arc = arc_of(hn::Min(length, set(kLongest)));
  return {v, to, length, arc, place_of(reached(in.x, to, arc))};
}

inline Gradients expmap_gradients(const PlaneInput& in) {
  const auto [v, to, length, arc, end] = step_of(in);
  const Flat here = turned_back(arriving(end, in), frames_apart(in.x, end.radius, end.ray()));
  const Mask is_long = length > arc.n;
  const W stay = pick(is_long, zero(), set(1.0));
  const W spread = pick(is_long, arc.sinh / length, arc.excess());
  const Flat by_v = stretched(here, to, stay, spread);
  const Flat by_x = stretched(here, to, set(1.0), arc.grown);
  const Flat lean = scaled(v, in.x.tanh() * by_v.along);
  return gradients_of(by_point(in.x, {by_x.along - lean.along, by_x.across - lean.across},
                               end.radius.clamp * (1.0 + arc.grown)),
                      by_vector(in.x, by_v, end.radius.clamp * (stay + spread)));
}

/// The point of a geodesic at t: (sinh((1−t)d)·x + sinh(td)·y)/sinh d.
struct Between {
  Segment line;
  Arc whole, from_x, to_y;  ///< arc lengths, capped at kLongest
  W on_x, on_y;
  Mask inside;  ///< 0 ≤ t ≤ 1
  Place end;
};

inline Between between(const PlaneInput& in) {
  const Segment line = segment_of(in);
  const Arc whole = line.arc();
  const W n = hn::Clamp(in.t * whole.n, set(-kLongest), set(kLongest));
  const Arc from_x = arc_of(n), to_y = arc_of(whole.n - n);
  const W on_x = ratio(to_y.sinh, line.sinh, 1.0 - in.t),
          on_y = ratio(from_x.sinh, line.sinh, in.t);
  const Mask inside = hn::Not(hn::Or(in.t<zero(), in.t> set(1.0)));
  const W y = on_y * in.y.sinh, way = hn::CopySign(set(1.0), n);
  // For t outside [0, 1] the sum suffers cancellation, so take a step from x instead.
  const Flat beyond =
      reached(in.x, scaled(line.at_x, way), {way * n, way * from_x.sinh, from_x.grown});
  const Flat at = pick(inside, {on_x * in.x.sinh + y * in.ray.cos, y * in.ray.sin}, beyond);
  return {line, whole, from_x, to_y, on_x, on_y, inside, place_of(at)};
}

inline Mix geodesic(const PlaneInput& in) {
  const Between at = between(in);
  const Mask is_sum = hn::And(at.inside, at.end.radius.is_inside());
  const Mix out = value_of(at.end);
  return {pick(is_sum, {at.on_x * in.x.sinh}, out.flat), out.time, pick(is_sum, at.on_y, zero())};
}

/// Returns the gradient with respect to one end of a geodesic. The point moves with that end by
/// `share` along the geodesic's direction `to`, and by `weight` = sinh(part)/sinh d across it.
inline Flat by_end(const Between& at, const Flat& g, const Flat& to, W share, W weight,
                   const Arc& part) {
  const W whole = at.whole.excess(), more = share * (part.excess() - whole) / (1.0 + whole);
  // The length was capped, so the point is at the maximum radius.
  const Mask is_long = hn::Abs(at.from_x.n) == set(kLongest);
  return pick(at.inside, narrowed(g, to, weight, more),
              stretched(g, to, pick(is_long, zero(), share), pick(is_long, weight, more)));
}

inline Gradients geodesic_gradients(const PlaneInput& in) {
  const Between at = between(in);
  const Radius& end = at.end.radius;
  const Angle ray = at.end.ray();
  const Flat seen = turned({ray.cos, ray.sin}, in.ray);  // relative to y's ray
  const W sin =
      pick(end.sinh < set(1.0), seen.across, -at.on_x * in.x.sinh * in.ray.sin / end.sinh);
  const Flat there = arriving(at.end, in);
  const Flat at_x = turned_back(there, frames_apart(in.x, end, ray));
  const Flat at_y = turned_back(there, frames_apart(in.y, end, {seen.along, sin}));
  const Flat by_x = by_end(at, at_x, at.line.at_x, 1.0 - in.t, at.on_x, at.to_y);
  const Flat by_y = by_end(at, at_y, at.line.at_y, in.t, at.on_y, at.from_x);
  const W by_t = at.whole.n * dot(at_x, at.line.at_x);
  return gradients_of(by_point(in.x, by_x, end.clamp * at.on_x),
                      by_other(in, by_y, end.clamp * at.on_y),
                      {.time = pick(hn::Abs(at.from_x.n) < set(kLongest), by_t, zero())});
}

inline Mix logmap(const PlaneInput& in) {
  const Segment line = segment_of(in);
  return tangent_at(in.x, scaled(line.at_x, line.arc().n));
}

inline Gradients logmap_gradients(const PlaneInput& in) {
  const Segment line = segment_of(in);
  const Covector here = covector_of(in.x, in.g_time, in.g);
  const Arc arc = line.arc();
  const W whole = arc.excess();
  const W shrink = 1.0 / (1.0 + whole);          // d/sinh d
  const W wider = (arc.grown - whole) * shrink;  // d·coth d − 1
  const Flat by_x = stretched(here.flat, line.at_x, set(-1.0), -wider);
  const Flat lift = scaled(line.at_x, here.normal * arc.n);
  const Flat there = turned(here.flat, frames_apart(in.x, in.y, in.ray));
  return gradients_of(
      by_point(in.x, {by_x.along + lift.along, by_x.across + lift.across}, -1.0 - wider),
      by_other(in, narrowed(there, line.at_y, shrink, -whole * shrink), shrink));
}

inline Mix transport(const PlaneInput& in) {
  const Flat there = turned(vector_of(in), frames_apart(in.x, in.y, in.ray));
  const W time = there.along * in.y.sinh;
  // The component along y's ray is scaled by cosh ρ = 1 + (cosh ρ − 1). The first term goes into
  // `flat`, and the second into the coefficient of y.
  return {.flat = turned_back(there, in.ray),
          .time = time,
          .y = time / (1.0 + in.y.cosh),
          .v = set(1.0)};
}

inline Gradients transport_gradients(const PlaneInput& in) {
  const Segment line = segment_of(in);
  const Angle apart = frames_apart(in.x, in.y, in.ray);
  const Flat v = vector_of(in), w = turned(v, apart), g = turned(in.g, in.ray);
  const Covector there = covector_of(in.y, in.g_time, g);
  const Flat here = turned_back(there.flat, apart);
  // Moving an endpoint rotates the vector by the area of the swept triangle. Across the rays this
  // nearly cancels the rotation of the endpoint's frame, so both are combined into one factor.
  const W turn = line.half_tanh();
  const Flat to = scaled(line.at_x, set(-1.0));
  const W lean = here.along * pick(in.x.sinh < set(1.0), turn * to.along - in.x.tanh(),
                                   1.0 / (in.x.exp() * in.x.cosh) - line.less_than_one(to));
  const W rise = (in.g_time + g.along) * in.y.sinh * line.less_than_one(line.at_y) +
                 (in.g_time - g.along * turn * line.at_y.along) / in.y.exp();
  const Flat by_x{turn * swept(here, v, line.at_x).along - in.x.tanh() * here.along * v.along,
                  turn * line.at_x.along * v.along * here.across + lean * v.across};
  const Flat by_y{turn * swept(there.flat, w, line.at_y).along + there.normal * w.along,
                  turn * line.at_y.along * w.along * there.flat.across + rise * w.across};
  return gradients_of(
      by_point(in.x, by_x, turn * dot(line.at_x, v), lean - turn * line.at_x.across * here.across),
      by_other(in, by_y, turn * dot(line.at_y, w),
               rise - turn * line.at_y.across * there.flat.across),
      by_vector(in.x, here, set(1.0)));
}

/// Returns the gradients of `egrad2rgrad`. At the point X, it maps the Euclidean gradient (t, v) to
/// H + ⟨X,H⟩X, where H = (−t, v).
inline Gradients egrad2rgrad_gradients(const PlaneInput& in) {
  const Covector h = covector_of(in.x, in.t, in.v), c = covector_of(in.x, in.g_time, in.g);
  const Flat by_x{c.normal * h.flat.along + h.normal * c.flat.along,
                  c.normal * h.flat.across + h.normal * c.flat.across};
  Mix by_v = tangent_at(in.x, c.flat);
  by_v.g = set(1.0);
  return gradients_of(by_point(in.x, by_x, h.normal), by_v);
}

inline Mix to_poincare(const PlaneInput& in) {
  const W length = in.x.sinh / (1.0 + in.x.cosh);
  return {{length * clamp_factor(length, kBallMax)}};
}

inline Gradients to_poincare_gradients(const PlaneInput& in) {
  const W size = 1.0 / (1.0 + in.x.cosh),
          clamp = clamp_factor(in.x.sinh / (1.0 + in.x.cosh), kBallMax);
  const Flat g{pick(clamp == set(1.0), in.g.along, zero()), clamp * in.g.across};
  return gradients_of(by_point(in.x, scaled(g, size)));
}

/// A tangent vector in the ball equals its components in its point's frame, divided by 1 + cosh ρ.
inline Gradients to_poincare_tangent_gradients(const PlaneInput& in) {
  const Flat v = vector_of(in);
  const W size = 1.0 / (1.0 + in.x.cosh), half_tanh = in.x.sinh * size, tanh = in.x.tanh();
  const Flat by_x{-tanh * in.g.along * v.along - half_tanh * dot(v, in.g),
                  -tanh * size * in.g.along * v.across - half_tanh * v.along * in.g.across};
  return gradients_of(by_point(in.x, scaled(by_x, size), -size * half_tanh * v.along),
                      by_vector(in.x, scaled(in.g, size), size));
}

/// The first row as a point p of the ball, with its conformal factor λ.
struct BallPoint {
  W clamp, length, factor;

  /// Maps a tangent vector at p to the hyperboloid: (λ²⟨p,v⟩, λv + λ²⟨p,v⟩p).
  [[nodiscard]] HWY_INLINE Mix carried(const Flat& v) const {
    const W time = factor * factor * length * v.along;
    return {{factor * v.along + time * length, factor * v.across}, time};
  }
  /// Returns the gradient with respect to the argument of `carried`.
  [[nodiscard]] HWY_INLINE Flat pulled(const PlaneInput& in) const {
    const W normal = in.g_time + length * in.g.along;
    return scaled({in.g.along + factor * length * normal, in.g.across}, factor);
  }
  /// Converts a gradient with respect to p into one with respect to the unclipped row.
  [[nodiscard]] HWY_INLINE Mix by_row(const Flat& c, W g = zero()) const {
    return {.flat = {pick(clamp == set(1.0), c.along, zero()), clamp * c.across}, .g = clamp * g};
  }
};

HWY_INLINE BallPoint ball_point(const PlaneInput& in, double rim) {
  const W clamp = clamp_factor(in.length, rim), length = clamp * in.length;
  return {clamp, length, 2.0 / ((1.0 - length) * (1.0 + length))};
}

inline Gradients from_poincare_tangent_gradients(const PlaneInput& in, const BallPoint& p) {
  const W normal = in.g_time + p.length * in.g.along, outwards = p.length * in.v.along;
  const W radial = p.length * (dot(in.g, in.v) + 2.0 * p.factor * outwards * normal);
  const Flat by_p{normal * in.v.along + outwards * in.g.along + radial,
                  normal * in.v.across + outwards * in.g.across};
  const W square = p.factor * p.factor;
  return gradients_of(p.by_row(scaled(by_p, square), square * outwards),
                      {.flat = p.pulled(in), .g = p.factor});
}

/// The result of any operation except the distances, which need no plane.
inline Mix value(const LorentzJob& job, const PlaneInput& in) {
  switch (job.info.op) {
    case LorentzOp::project: {
      if (job.info.timed) return {{in.x.sinh}, in.x.cosh};
      const BallPoint p = ball_point(in, job.rim);
      return {{p.factor * p.length}, p.factor - set(1.0)};
    }
    case LorentzOp::expmap0:
      return value_of(expmap0(in));
    case LorentzOp::logmap0:
      return {{asinh_of(in.x.sinh)}};
    case LorentzOp::expmap:
      return value_of(step_of(in).end);
    case LorentzOp::logmap:
      return logmap(in);
    case LorentzOp::parallel_transport:
      return transport(in);
    case LorentzOp::conformal_factor:
      return {.time = 1.0 + in.x.cosh};
    case LorentzOp::egrad2rgrad:
      return tangent_at(in.x, covector_of(in.x, in.t, in.v).flat);
    case LorentzOp::geodesic:
      return geodesic(in);
    case LorentzOp::to_poincare:
      return to_poincare(in);
    case LorentzOp::to_poincare_tangent:
      return {scaled(vector_of(in), 1.0 / (1.0 + in.x.cosh))};
    default:
      return ball_point(in, job.rim).carried(in.v);
  }
}

inline Gradients gradients(const LorentzJob& job, const PlaneInput& in) {
  switch (job.info.op) {
    case LorentzOp::project: {
      if (job.info.timed)
        return gradients_of(by_point(in.x, covector_of(in.x, in.g_time, in.g).flat));
      const BallPoint p = ball_point(in, job.rim);
      return gradients_of(p.by_row(p.pulled(in)));
    }
    case LorentzOp::expmap0:
      return expmap0_gradients(in);
    case LorentzOp::logmap0: {
      const W shrink = ratio(asinh_of(in.x.sinh), in.x.sinh, set(1.0));
      return gradients_of(by_point(in.x, {in.g.along, shrink * in.g.across}));
    }
    case LorentzOp::expmap:
      return expmap_gradients(in);
    case LorentzOp::logmap:
      return logmap_gradients(in);
    case LorentzOp::parallel_transport:
      return transport_gradients(in);
    case LorentzOp::conformal_factor:
      return gradients_of(by_point(in.x, {in.g_time * in.x.sinh}));
    case LorentzOp::egrad2rgrad:
      return egrad2rgrad_gradients(in);
    case LorentzOp::geodesic:
      return geodesic_gradients(in);
    case LorentzOp::to_poincare:
      return to_poincare_gradients(in);
    case LorentzOp::to_poincare_tangent:
      return to_poincare_tangent_gradients(in);
    default:
      return from_poincare_tangent_gradients(in, ball_point(in, job.rim));
  }
}

}  // namespace spiraltorch::cpu::HWY_NAMESPACE::lorentz
HWY_AFTER_NAMESPACE();

#endif
