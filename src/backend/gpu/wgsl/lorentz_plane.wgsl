// Operations on two rows of the hyperboloid for κ = 1, in double-float arithmetic. The CPU's
// lorentz_plane-inl.hpp explains the mathematics; here the products are ordered to stay within
// float32. At radius 40, e^ρ is 2^58 and the sinh of a distance is 2^115. OP is a constant.

const OP_EXPMAP: u32 = 3u;
const OP_LOGMAP: u32 = 4u;
const OP_TRANSPORT: u32 = 5u;
const OP_DIST: u32 = 6u;
const OP_SQUARED_DIST: u32 = 7u;
const OP_EGRAD2RGRAD: u32 = 9u;
const OP_GEODESIC: u32 = 10u;

const ZERO = Pair(0.0, 0.0);
const ONE = Pair(1.0, 0.0);

struct Flat {
  along: Pair,
  across: Pair,
}

struct Angle {
  cos: Pair,
  sin: Pair,
}

struct Radius {
  sinh: Pair,
  cosh: Pair,
  growth: Pair,  // exp - 1
  exp: Pair,
  clamp: Pair,
}

struct Inputs {
  x: Radius,
  y: Radius,
  ray: Angle,
  growth: Pair,
  v: Flat,
  t: Pair,
}

struct Mix {
  along: Pair,
  across: Pair,
  y: Pair,
  v: Pair,
  g: Pair,
}

struct Value {
  row: Mix,
  number: Pair,
}

fn flat_scale(f: Pair, v: Flat) -> Flat { return Flat(p_mul(f, v.along), p_mul(f, v.across)); }
fn flat_add(a: Flat, b: Flat) -> Flat {
  return Flat(p_add(a.along, b.along), p_add(a.across, b.across));
}
fn flat_dot(a: Flat, b: Flat) -> Pair {
  return p_add(p_mul(a.along, b.along), p_mul(a.across, b.across));
}
fn flat_length(v: Flat) -> Pair {
  let top = max(abs(v.along.x), abs(v.across.x));
  if (!(top > 0.0)) { return ZERO; }
  let e = clamp(i32(bitcast<u32>(top) >> 23u) - 127, -126, 126);
  let a = p_power_of_two(-e) * v.along;
  let b = p_power_of_two(-e) * v.across;
  return p_power_of_two(e) * p_sqrt(p_add(p_square(a), p_square(b)));
}
fn flat_unit(v: Flat, length: Pair) -> Flat {
  if (!(length.x > 0.0)) { return Flat(ZERO, ZERO); }
  return Flat(p_div(v.along, length), p_div(v.across, length));
}

fn turned(v: Flat, by: Angle) -> Flat {
  return Flat(p_add(p_mul(by.cos, v.along), p_mul(by.sin, v.across)),
              p_sub(p_mul(by.cos, v.across), p_mul(by.sin, v.along)));
}
fn turned_back(v: Flat, by: Angle) -> Flat { return turned(v, Angle(by.cos, -by.sin)); }

fn half_of(a: Angle) -> Angle {
  if (a.cos.x >= 0.0) {
    let c = p_sqrt(0.5 * p_add_f(a.cos, 1.0));
    return Angle(c, p_div(0.5 * a.sin, c));
  }
  let s = p_sqrt(0.5 * p_add_f(-a.cos, 1.0));
  return Angle(p_div(0.5 * a.sin, s), s);
}

fn frames_apart(x: Radius, y: Radius, ray: Angle) -> Angle {
  let half = half_of(ray);
  let p = p_mul(half.cos, p_add_f(p_div(x.exp, y.exp), 1.0));
  let q = p_mul(half.sin, p_add(x.exp, p_div(ONE, y.exp)));
  let unit = flat_unit(Flat(p, q), flat_length(Flat(p, q)));
  return Angle(p_mul(p_sub(unit.along, unit.across), p_add(unit.along, unit.across)),
               2.0 * p_mul(unit.along, unit.across));
}

// Return cosh(n) - 1 and sinh(n) for |n| <= 85.
fn p_cosh_less(n: Pair) -> Pair {
  let e = p_expm1(select(n, -n, n.x < 0.0));
  return p_mul(0.5 * e, p_div(e, p_add_f(e, 1.0)));
}
fn p_sinh(n: Pair) -> Pair {
  let e = p_expm1(select(n, -n, n.x < 0.0));
  let s = 0.5 * p_add(e, p_div(e, p_add_f(e, 1.0)));
  return select(s, -s, n.x < 0.0);
}

// Returns sinh(n)/n - 1.
fn sinh_excess(n: Pair) -> Pair {
  let s = p_square(n);
  if (s.x < SERIES_END) {
    let c = SINH_TERMS;
    return p_mul(s, p_add(SIXTH, two_prod(s.x, c.x + s.x * (c.y + s.x * (c.z + s.x * c.w)))));
  }
  return p_add_f(p_div(p_sinh(n), n), -1.0);
}

fn radius_of(s: Pair, factor: Pair) -> Radius {
  var c = s;
  if (s.x < 1e18) { c = p_sqrt(p_add_f(p_square(s), 1.0)); }
  let growth = p_add(s, p_mul(s, p_div(s, p_add_f(c, 1.0))));
  return Radius(s, c, growth, p_add_f(growth, 1.0), factor);
}

struct Segment {
  length: Pair,
  sinh: Pair,
  cosh: Pair,
  half_tanh: Pair,
  from_one: Pair,  // 1 - half_tanh
  at_x: Flat,
  at_y: Flat,
}

fn segment_of(i: Inputs) -> Segment {
  let half = half_of(i.ray);
  let both = p_mul(i.x.exp, i.y.exp);
  let root = p_sqrt(both);
  let apart = p_div(p_mul(half.cos, i.growth), root);
  let grown = p_add(p_add(i.x.growth, i.y.growth), p_mul(i.x.growth, i.y.growth));
  let around = p_mul(half.sin, p_div(grown, root));
  let s = 0.5 * flat_length(Flat(apart, around));
  if (!(s.x > 0.0)) { 
    return Segment(ZERO, ZERO, ONE, ZERO, ONE, Flat(ZERO, ZERO), Flat(ZERO, ZERO));
  }
  let m = p_square(s);
  let c = p_sqrt(p_add_f(m, 1.0));
  let sinh = 2.0 * p_mul(s, c);
  let outwards = 0.5 * p_mul(p_mul(half.cos, p_div(p_add(i.x.exp, i.y.exp), root)), apart);
  let inwards = 0.5 * p_mul(p_mul(half.sin, p_div(p_add_f(both, 1.0), root)), around);
  let at_x = Flat(p_sub(outwards, inwards), p_mul(i.y.sinh, i.ray.sin));
  let at_y = Flat(p_add(outwards, inwards), p_mul(i.x.sinh, i.ray.sin));
  return Segment(2.0 * p_asinh(s, m), sinh, p_add_f(2.0 * m, 1.0), p_div(s, c),
                 p_div(p_div(ONE, c), p_add(c, s)), flat_unit(at_x, sinh), flat_unit(at_y, sinh));
}

// Returns 1 - tanh(d/2)·cos θ, where d is the geodesic's length, and θ is the angle between a ray
// from the origin and the geodesic's direction.
fn less_than_one(line: Segment, to: Flat) -> Pair {
  if (to.along.x <= 0.0) { return p_add_f(-p_mul(line.half_tanh, to.along), 1.0); }
  let rest = p_div(p_mul(line.half_tanh, p_square(to.across)), p_add_f(to.along, 1.0));
  return p_add(line.from_one, rest);
}

// Returns the length n of a geodesic step, clamped to a length that already ends beyond the largest
// allowed radius.
fn followed(to_along: f32, n: Pair) -> Pair {
  let most = select(85.0, 48.0, to_along >= 0.0);
  if (n.x > most) { return p_of(most); }
  return n;
}

// The end point of a geodesic, multiplied by `scale` if it would overflow float32.
struct Reached {
  at: Flat,
  scale: Pair,
}

const FAR: f32 = 1152921504606846976.0;  // 2^60, beyond the largest allowed radius

fn reached(x: Radius, to: Flat, n: Pair) -> Reached {
  let sinh = p_sinh(n);
  if (to.along.x >= 0.0 || n.x < 1.0) {
    let cosh = p_add_f(p_cosh_less(n), 1.0);
    let along = p_add(p_mul(x.sinh, cosh), p_mul(p_mul(x.cosh, to.along), sinh));
    return Reached(Flat(along, p_mul(to.across, sinh)), ONE);
  }
  let far = p_add_f(-to.along, 1.0);
  let e = p_add_f(p_expm1(n), 1.0);
  var side = p_mul(to.across, e);
  var scale = ONE;
  if (abs(side.x) > FAR) {
    scale = p_div(p_of(FAR), select(side, -side, side.x < 0.0));
    side = p_mul(side, scale);
  }
  let less = p_div(x.exp, e);
  let one_of_more = p_div(p_div(ONE, x.exp), e);
  let near = p_mul(p_div(p_mul(side, p_mul(to.across, x.exp)), far),
                   p_add_f(-p_square(one_of_more), 1.0));
  let rest = p_mul(far, p_mul(scale, p_sub(less, p_div(e, x.exp))));
  return Reached(Flat(0.25 * p_add(near, rest), p_mul(to.across, p_mul(sinh, scale))), scale);
}

struct Place {
  at: Flat,  // clamped to the largest allowed radius
  radius: Radius,  // the radius before clamping, for the gradient
  ray: Angle,
}

fn place_of(r: Reached) -> Place {
  let length = flat_length(r.at);
  var ray = Angle(ONE, ZERO);
  if (length.x > 0.0) {
    let unit = flat_unit(r.at, length);
    ray = Angle(unit.along, unit.across);
  }
  if (!(length.x > L_EDGE)) { return Place(r.at, radius_of(length, ONE), ray); }
  let back = p_div(p_of(L_MAX), length);
  var whole = p_of(FAR * FAR);
  if (length.x < r.scale.x * whole.x) { whole = p_div(length, r.scale); }
  return Place(flat_scale(back, r.at), radius_of(whole, p_mul(back, r.scale)), ray);
}

fn is_clamped(end: Place) -> bool { return end.radius.clamp.x != 1.0 || end.radius.clamp.y != 0.0; }

fn time_at(end: Place) -> Pair {
  if (is_clamped(end)) { return p_of(L_MAX); }
  return end.radius.cosh;
}

fn vector_of(i: Inputs) -> Flat { return Flat(p_div(i.v.along, i.x.cosh), i.v.across); }

struct Step {
  v: Flat,
  to: Flat,
  length: Pair,
  n: Pair,
}

fn step_of(i: Inputs) -> Step {
  let v = vector_of(i);
  let length = flat_length(v);
  let to = flat_unit(v, length);
  return Step(v, to, length, followed(to.along.x, length));
}

struct Between {
  line: Segment,
  n: Pair,
  on_x: Pair,
  on_y: Pair,
  inside: bool,
  end: Place,
}

fn between(i: Inputs) -> Between {
  let line = segment_of(i);
  let inside = i.t.x >= 0.0 && i.t.x <= 1.0;
  let way = select(1.0, -1.0, i.t.x < 0.0);
  let to = Flat(way * line.at_x.along, way * line.at_x.across);
  var n = p_mul(line.length, i.t);
  if (!inside) { n = way * followed(to.along.x, way * n); }
  var on_x = p_add_f(-i.t, 1.0);
  var on_y = i.t;
  if (line.sinh.x > 0.0) {
    let sinh = p_sinh(n);
    on_y = p_div(sinh, line.sinh);
    if (n.x < 0.0) {
      on_x = p_sub(p_add_f(p_cosh_less(n), 1.0), p_mul(line.cosh, on_y));
    } else {
      on_x = p_div(p_sinh(p_sub(line.length, n)), line.sinh);
    }
  }
  if (!inside) { return Between(line, n, on_x, on_y, inside, place_of(reached(i.x, to, way * n))); }
  let y = p_mul(on_y, i.y.sinh);
  let at = Flat(p_add(p_mul(on_x, i.x.sinh), p_mul(y, i.ray.cos)), p_mul(y, i.ray.sin));
  return Between(line, n, on_x, on_y, inside, place_of(Reached(at, ONE)));
}

// The projection H + <X,H>X of a vector H = (-time, space) onto the tangent space at the point X,
// and the Lorentz product <X,H>. This projection also turns a gradient into a tangent vector.
struct Covector {
  both: Pair,  // time component plus the space component along the ray
  rest: Pair,
  flat: Flat,
  normal: Pair,
}

fn covector(x: Radius, time: Pair, space: Flat) -> Covector {
  let both = p_add(time, space.along);
  let rest = p_div(space.along, x.exp);
  return Covector(both, rest, Flat(p_add(p_mul(x.sinh, both), rest), space.across),
                  p_sub(p_mul(x.cosh, both), rest));
}

fn in_plane(v: Flat) -> Mix { return Mix(v.along, v.across, ZERO, ZERO, ZERO); }

fn transport(i: Inputs) -> Value {
  let there = turned(vector_of(i), frames_apart(i.x, i.y, i.ray));
  let here = turned_back(there, i.ray);
  let on_y = p_div(p_mul(there.along, i.y.sinh), p_add_f(i.y.cosh, 1.0));
  return Value(Mix(here.along, here.across, on_y, ONE, ZERO), p_mul(there.along, i.y.sinh));
}

fn plane_value(i: Inputs) -> Value {
  switch (OP) {
    case OP_EXPMAP: {
      let step = step_of(i);
      let end = place_of(reached(i.x, step.to, step.n));
      return Value(in_plane(end.at), time_at(end));
    }
    case OP_LOGMAP: {
      let line = segment_of(i);
      let along = p_mul(line.length, line.at_x.along);
      return Value(in_plane(Flat(p_mul(along, i.x.cosh), p_mul(line.length, line.at_x.across))),
                   p_mul(along, i.x.sinh));
    }
    case OP_TRANSPORT: { return transport(i); }
    case OP_DIST: { return Value(in_plane(Flat(ZERO, ZERO)), segment_of(i).length); }
    case OP_SQUARED_DIST: {
      return Value(in_plane(Flat(ZERO, ZERO)), p_square(segment_of(i).length));
    }
    case OP_EGRAD2RGRAD: {
      let h = covector(i.x, i.t, i.v).flat;
      return Value(in_plane(Flat(p_mul(h.along, i.x.cosh), h.across)), p_mul(h.along, i.x.sinh));
    }
    case OP_GEODESIC: {
      let b = between(i);
      if (b.inside && !is_clamped(b.end)) {
        return Value(Mix(p_mul(b.on_x, i.x.sinh), ZERO, b.on_y, ZERO, ZERO), time_at(b.end));
      }
      return Value(in_plane(b.end.at), time_at(b.end));
    }
    default: {  // to_poincare_tangent
      let size = p_div(ONE, p_add_f(i.x.cosh, 1.0));
      return Value(in_plane(flat_scale(size, vector_of(i))), ZERO);
    }
  }
}
