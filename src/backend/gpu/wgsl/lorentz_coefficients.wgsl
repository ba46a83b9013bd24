// The hyperboloid's operations on one point, as combinations of the rows a = x and v, like those of
// ball_coefficients.wgsl. Rows are scaled so that the curvature is 1. Time coordinates reach 2^57 at
// radius 40, so two of their squares are never multiplied.

const OP_L_PROJECT: u32 = 18u;
const OP_L_EXPMAP0: u32 = 19u;
const OP_L_LOGMAP0: u32 = 20u;
const OP_L_CONFORMAL_FACTOR: u32 = 26u;
const OP_L_TO_POINCARE: u32 = 29u;
const OP_L_FROM_TANGENT: u32 = 31u;  // the input is a tangent vector of the ball

const IS_LORENTZ: bool = OP >= OP_L_PROJECT && OP <= OP_L_FROM_TANGENT;
// Operand rows have a time column first.
const TIMED_IN: bool = IS_LORENTZ && OP != OP_L_FROM_TANGENT;
const L_POINT: bool = OP == OP_L_PROJECT || OP == OP_L_EXPMAP0;
const L_NUMBER: bool = OP == OP_L_CONFORMAL_FACTOR;
const L_MAX: f32 = 1.17692633e17;   // sinh 40, which is cosh 40
const L_EDGE: f32 = 1.17692745e17;  // L_MAX·(1 + 2^-20)

fn time_of(squares: Num) -> Num { return n_sqrt(n_add(n_of(1.0), squares)); }

// The default largest norm in the ball.
const BALL_MAX = Pair(0.9999899864196777, 1.3580322311135262e-8);
const BALL_EDGE = Pair(0.9999909400939941, 1.3570785606376035e-8);  // BALL_MAX·(1 + 2^-20)

fn lorentz_to_poincare(p: Products) -> Combination {
  let c = n_div(n_of(1.0), n_add(n_of(1.0), time_of(p.aa)));
  let length = n_sqrt(p.aa);
  if (p_sub(n_value(n_mul(c, length)), BALL_EDGE).x > 0.0) {
    return row_a(n_div(n_add(n_of(BALL_MAX.x), n_of(BALL_MAX.y)), length));
  }
  return row_a(c);
}

fn lorentz_stage(p: Products) -> Combination {
  let zero = n_of(0.0);
  let one = n_of(1.0);
  switch (OP) {
    case OP_L_EXPMAP0: { return Combination(sinh_ratio(p.aa), zero, zero, cosh_root(p.aa)); }
    case OP_L_LOGMAP0: { return row_a(asinh_ratio(p.aa)); }
    case OP_L_CONFORMAL_FACTOR: { return only_number(n_add(one, time_of(p.aa))); }
    case OP_L_TO_POINCARE: { return lorentz_to_poincare(p); }
    case OP_L_FROM_TANGENT: {
      let factor = n_div(n_of(2.0), gap(p.aa));
      let on_p = n_mul(n_mul(factor, factor), p.av);
      return Combination(on_p, zero, factor, on_p);
    }
    default: { return Combination(one, zero, zero, time_of(p.aa)); }
  }
}
