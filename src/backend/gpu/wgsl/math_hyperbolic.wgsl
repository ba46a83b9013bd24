// Hyperbolic functions, their inverses and their helpers. Needs bits.wgsl and math.wgsl. The
// formulas follow cpu/simd/elementwise.cpp, except that log1p and expm1 use series near 0, because
// drivers may simplify (1 + x) − 1.

fn st_copysign(magnitude: f32, x: f32) -> f32 {
  return with_sign(magnitude, sign_bit(x));
}

// Computes log(1 + x), as 2·artanh(x/(2 + x)) where 1 + x lies in [√½, √2].
fn st_log1p(x: f32) -> f32 {
  if (is_nan(x) || abs(x) < 1.0e-9) {
    return x;
  }
  if (x < -0.29 || x > 0.41) {
    return st_log(1.0 + x);
  }
  let s = x / (2.0 + x);
  let z = s * s;
  var r = fma(z, 2.0 / 11.0, 2.0 / 9.0);
  r = fma(r, z, 2.0 / 7.0);
  r = fma(r, z, 2.0 / 5.0);
  r = fma(r, z, 2.0 / 3.0) * z;
  return fma(-s, x - r, x);
}

fn st_expm1(x: f32) -> f32 {
  if (is_nan(x) || abs(x) < 1.0e-9) {
    return x;
  }
  if (abs(x) > 0.7) {
    return st_exp(x) - 1.0;
  }
  var y = fma(x, 1.0 / 362880.0, 1.0 / 40320.0);
  y = fma(y, x, 1.0 / 5040.0);
  y = fma(y, x, 1.0 / 720.0);
  y = fma(y, x, 1.0 / 120.0);
  y = fma(y, x, 1.0 / 24.0);
  y = fma(y, x, 1.0 / 6.0);
  y = fma(y, x, 0.5);
  return fma(y, x * x, x);
}

// Returns ½e^a for a large a. The factor ½ goes into the exponent, because e^a overflows earlier.
fn half_exp(a: f32) -> f32 {
  let c = min(a, 90.0);
  let n = exp_power(c);
  return scale_by(exp_rest(c, n), i32(n) - 1);
}

fn st_sinh(x: f32) -> f32 {
  let a = abs(x);
  if (is_nan(x) || a < 1.0e-9) {
    return x;
  }
  if (a > 20.0) {
    return st_copysign(half_exp(a), x);
  }
  let m = st_expm1(a);
  return st_copysign(0.5 * (m + m / (m + 1.0)), x);
}

fn st_cosh(x: f32) -> f32 {
  let a = abs(x);
  if (is_nan(x)) {
    return x;
  }
  if (a > 20.0) {
    return half_exp(a);
  }
  let e = st_exp(a);
  return 0.5 * (e + 1.0 / e);
}

fn st_asinh(x: f32) -> f32 {
  let a = abs(x);
  if (!is_finite(x)) {
    return x;
  }
  if (a > 1.0e9) {
    return st_copysign(st_log(a) + 0.69314718056, x);
  }
  return st_copysign(st_log1p(a + a * a / (1.0 + sqrt(fma(a, a, 1.0)))), x);
}

fn st_acosh(x: f32) -> f32 {
  if (is_nan(x) || x < 1.0) {
    return nan_value();
  }
  if (x > 1.0e9) {
    return st_log(x) + 0.69314718056;
  }
  return st_log1p(fma(st_sqrt(x - 1.0), sqrt(x + 1.0), x - 1.0));
}

// Returns x/(x² + y²) = ∂atan2(y, x)/∂y without overflow, and 0 at the origin.
fn st_atan2_slope(y: f32, x: f32) -> f32 {
  if (!is_finite(x) || !is_finite(y)) {
    return nan_value();
  }
  if (x == 0.0) {
    return x;
  }
  let length = st_hypot(x, y);
  return st_div(st_div(x, length), length);
}
