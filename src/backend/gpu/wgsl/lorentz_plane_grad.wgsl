// Gradients of the operations in lorentz_plane.wgsl with respect to each operand's space
// coordinates, to a time coordinate if the operation reads one, and to the parameter t.

struct Gradients {
  x: Mix,
  y: Mix,
  v: Mix,
  t: Pair,
}

const NO_MIX = Mix(ZERO, ZERO, ZERO, ZERO, ZERO);

fn by_point(x: Radius, c: Flat, g: Pair, v: Pair) -> Mix {
  if (x.clamp.x != 1.0 || x.clamp.y != 0.0) {
    return Mix(ZERO, p_mul(x.clamp, c.across), ZERO, p_mul(x.clamp, v), p_mul(x.clamp, g));
  }
  return Mix(p_div(c.along, x.cosh), c.across, ZERO, v, g);
}
fn by_vector(x: Radius, c: Flat, g: Pair) -> Mix {
  return Mix(p_div(c.along, x.cosh), c.across, ZERO, ZERO, g);
}
fn by_other(i: Inputs, c: Flat, g: Pair, v: Pair) -> Mix {
  let row = by_point(i.y, c, g, v);
  let here = turned_back(Flat(row.along, row.across), i.ray);
  return Mix(here.along, here.across, ZERO, row.v, row.g);
}

// Returns the gradient with respect to a geodesic's end point, as a tangent vector at that point.
fn arriving(end: Place, time: Pair, space: Flat) -> Flat {
  let here = turned(space, end.ray);
  if (is_clamped(end)) { return Flat(ZERO, p_mul(end.radius.clamp, here.across)); }
  return covector(end.radius, time, here).flat;
}

fn stretched(v: Flat, to: Flat, stay: Pair, more: Pair) -> Flat {
  let side = p_mul(more, p_sub(p_mul(to.along, v.across), p_mul(to.across, v.along)));
  return flat_add(flat_scale(stay, v), Flat(-p_mul(to.across, side), p_mul(to.along, side)));
}

fn narrowed(v: Flat, to: Flat, whole: Pair, more: Pair) -> Flat {
  return flat_add(flat_scale(whole, v), flat_scale(-p_mul(more, flat_dot(to, v)), to));
}

fn swept(a: Flat, b: Flat, to: Flat) -> Flat {
  let area = p_sub(p_mul(b.along, a.across), p_mul(b.across, a.along));
  return Flat(-p_mul(to.across, area), p_mul(to.along, area));
}

fn expmap_gradients(i: Inputs, time: Pair, space: Flat) -> Gradients {
  let step = step_of(i);
  let end = place_of(reached(i.x, step.to, step.n));
  let here = turned_back(arriving(end, time, space), frames_apart(i.x, end.radius, end.ray));
  var stay = ONE;
  var spread = sinh_excess(step.n);
  if (step.length.x > step.n.x) {
    stay = ZERO;
    spread = p_div(p_sinh(step.n), step.length);
  }
  let grown = p_cosh_less(step.n);
  let by_v = stretched(here, step.to, stay, spread);
  let lean = -p_mul(p_div(i.x.sinh, i.x.cosh), by_v.along);
  let by_x = flat_add(stretched(here, step.to, ONE, grown), flat_scale(lean, step.v));
  let clamp_of = end.radius.clamp;
  return Gradients(by_point(i.x, by_x, p_mul(clamp_of, p_add_f(grown, 1.0)), ZERO), NO_MIX,
                   by_vector(i.x, by_v, p_mul(clamp_of, p_add(stay, spread))), ZERO);
}

fn ratio_excess(a: Pair, n: Pair, whole: Pair) -> Pair {
  return p_mul(a, p_div(p_sub(sinh_excess(p_mul(a, n)), whole), p_add_f(whole, 1.0)));
}

fn geodesic_gradients(i: Inputs, time: Pair, space: Flat) -> Gradients {
  let b = between(i);
  let end = b.end;
  let there = arriving(end, time, space);
  let here = turned_back(there, frames_apart(i.x, end.radius, end.ray));
  var from_y = turned(Flat(end.ray.cos, end.ray.sin), i.ray);
  if (end.radius.sinh.x >= 1.0) {
    from_y.across = -p_div(p_mul(p_mul(b.on_x, i.x.sinh), i.ray.sin), end.radius.sinh);
  }
  let ray = Angle(from_y.along, from_y.across);
  let beyond = turned_back(there, frames_apart(i.y, end.radius, ray));
  let way = p_mul(b.line.length, i.t);
  var rest = ZERO;
  var t = ZERO;
  var more_x = b.on_x;
  var more_y = b.on_y;
  var by_t = ZERO;
  if (b.inside || abs(way.x) <= abs(b.n.x)) {  // within the largest allowed radius
    let whole = sinh_excess(b.line.length);
    rest = p_add_f(-i.t, 1.0);
    t = i.t;
    if (rest.x * b.line.length.x < 80.0) {
      more_x = ratio_excess(rest, b.line.length, whole);
    } else {
      more_x = p_sub(b.on_x, rest);
    }
    more_y = ratio_excess(t, b.line.length, whole);
    by_t = p_mul(b.line.length, flat_dot(here, b.line.at_x));
  }
  let clamp_of = end.radius.clamp;
  if (b.inside) {
    return Gradients(
        by_point(i.x, narrowed(here, b.line.at_x, b.on_x, more_x), p_mul(clamp_of, b.on_x), ZERO),
        by_other(i, narrowed(beyond, b.line.at_y, b.on_y, more_y), p_mul(clamp_of, b.on_y), ZERO),
        NO_MIX, by_t);
  }
  return Gradients(
      by_point(i.x, stretched(here, b.line.at_x, rest, more_x), p_mul(clamp_of, p_add(rest, more_x)),
               ZERO),
      by_other(i, stretched(beyond, b.line.at_y, t, more_y), p_mul(clamp_of, p_add(t, more_y)),
               ZERO),
      NO_MIX, by_t);
}

fn logmap_gradients(i: Inputs, time: Pair, space: Flat) -> Gradients {
  let line = segment_of(i);
  let here = covector(i.x, time, space);
  let whole = sinh_excess(line.length);
  let ratio = p_add_f(whole, 1.0);
  let wider = p_div(p_sub(p_cosh_less(line.length), whole), ratio);
  let closer = p_div(ONE, ratio);
  let by_x = flat_add(stretched(here.flat, line.at_x, -ONE, -wider),
                      flat_scale(p_mul(here.normal, line.length), line.at_x));
  let there = turned(here.flat, frames_apart(i.x, i.y, i.ray));
  return Gradients(by_point(i.x, by_x, -p_add_f(wider, 1.0), ZERO),
                   by_other(i, narrowed(there, line.at_y, closer, -p_mul(whole, closer)), closer,
                            ZERO),
                   NO_MIX, ZERO);
}

fn distance_gradients(i: Inputs, line: Segment, g: Pair) -> Gradients {
  return Gradients(by_point(i.x, flat_scale(-g, line.at_x), ZERO, ZERO),
                   by_other(i, flat_scale(g, line.at_y), ZERO, ZERO), NO_MIX, ZERO);
}

fn transport_gradients(i: Inputs, time: Pair, space: Flat) -> Gradients {
  let line = segment_of(i);
  let apart = frames_apart(i.x, i.y, i.ray);
  let v = vector_of(i);
  let w = turned(v, apart);
  let there = covector(i.y, time, turned(space, i.ray));
  let here = turned_back(there.flat, apart);
  let turn = line.half_tanh;
  let beside = p_div(p_div(ONE, i.x.exp), i.x.cosh);
  let lean = p_mul(here.along,
                   p_sub(beside, less_than_one(line, Flat(-line.at_x.along, -line.at_x.across))));
  let less = less_than_one(line, line.at_y);
  let rise = p_sub(p_mul(there.both, p_add(p_div(ONE, i.y.exp), p_mul(i.y.sinh, less))),
                   p_mul(there.rest, p_add_f(-less, 2.0)));
  let tanh = p_div(i.x.sinh, i.x.cosh);
  let by_x = Flat(p_sub(p_mul(turn, swept(here, v, line.at_x).along),
                        p_mul(p_mul(tanh, here.along), v.along)),
                  p_add(p_mul(p_mul(turn, line.at_x.along), p_mul(v.along, here.across)),
                        p_mul(lean, v.across)));
  let by_y = Flat(p_add(p_mul(turn, swept(there.flat, w, line.at_y).along),
                        p_mul(there.normal, w.along)),
                  p_add(p_mul(p_mul(turn, line.at_y.along), p_mul(w.along, there.flat.across)),
                        p_mul(rise, w.across)));
  return Gradients(
      by_point(i.x, by_x, p_mul(turn, flat_dot(line.at_x, v)),
               p_sub(lean, p_mul(p_mul(turn, line.at_x.across), here.across))),
      by_other(i, by_y, p_mul(turn, flat_dot(line.at_y, w)),
               p_sub(rise, p_mul(p_mul(turn, line.at_y.across), there.flat.across))),
      by_vector(i.x, here, ONE), ZERO);
}

fn egrad2rgrad_gradients(i: Inputs, time: Pair, space: Flat) -> Gradients {
  let h = covector(i.x, i.t, i.v);
  let c = covector(i.x, time, space);
  let by_x = flat_add(flat_scale(c.normal, h.flat), flat_scale(h.normal, c.flat));
  return Gradients(by_point(i.x, by_x, h.normal, ZERO), NO_MIX,
                   Mix(p_mul(c.flat.along, i.x.cosh), c.flat.across, ZERO, ZERO, ONE),
                   p_mul(c.flat.along, i.x.sinh));
}

fn to_tangent_gradients(i: Inputs, g: Flat) -> Gradients {
  let v = vector_of(i);
  let size = p_div(ONE, p_add_f(i.x.cosh, 1.0));
  let half_tanh = p_mul(i.x.sinh, size);
  let lean = -p_mul(p_div(i.x.sinh, i.x.cosh), g.along);
  let by_x = Flat(p_sub(p_mul(lean, v.along), p_mul(half_tanh, flat_dot(v, g))),
                  p_sub(p_mul(p_mul(lean, size), v.across),
                        p_mul(p_mul(half_tanh, v.along), g.across)));
  return Gradients(by_point(i.x, flat_scale(size, by_x), -p_mul(p_mul(size, half_tanh), v.along),
                            ZERO),
                   NO_MIX, by_vector(i.x, flat_scale(size, g), size), ZERO);
}

fn plane_gradients(i: Inputs, time: Pair, space: Flat) -> Gradients {
  switch (OP) {
    case OP_EXPMAP: { return expmap_gradients(i, time, space); }
    case OP_LOGMAP: { return logmap_gradients(i, time, space); }
    case OP_TRANSPORT: { return transport_gradients(i, time, space); }
    case OP_DIST: { return distance_gradients(i, segment_of(i), time); }
    case OP_SQUARED_DIST: {
      let line = segment_of(i);
      return distance_gradients(i, line, 2.0 * p_mul(time, line.length));
    }
    case OP_EGRAD2RGRAD: { return egrad2rgrad_gradients(i, time, space); }
    case OP_GEODESIC: { return geodesic_gradients(i, time, space); }
    default: { return to_tangent_gradients(i, space); }
  }
}
