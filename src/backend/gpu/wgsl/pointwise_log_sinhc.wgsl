// Writes ln(sinh(z)/z) of z = s0·x >= 0 to the result, and its derivative by x to the third operand.
// The formulas cancel near 0, so Taylor series replace them below 1.
fn log_sinhc(z: f32) -> vec2<f32> {
  if (is_nan(z) || z >= 1.0) {
    let e = st_exp(-2.0 * z);
    return vec2<f32>(z + st_log(st_div(0.5 - 0.5 * e, z)), (1.0 + e) / (1.0 - e) - st_div(1.0, z));
  }
  let q = z * z;
  var sums = vec2<f32>(1.5661391e-8, 2.1925948e-7);
  sums = sums * q + vec2<f32>(-1.8036702e-7, -2.1644043e-6);
  sums = sums * q + vec2<f32>(2.1377799e-6, 2.1377799e-5);
  sums = sums * q + vec2<f32>(-2.6455026e-5, -2.1164021e-4);
  sums = sums * q + vec2<f32>(3.5273369e-4, 2.1164021e-3);
  sums = sums * q + vec2<f32>(-5.5555556e-3, -2.2222222e-2);
  sums = sums * q + vec2<f32>(0.16666667, 0.33333333);
  return sums * vec2<f32>(q, z);
}

fn visit(at: At) {
  let factor = bitcast<f32>(p.s0);
  let found = log_sinhc(factor * bitcast<f32>(first_words[at.a]));
  result[at.to] = bitcast<u32>(found.x);
  third_words[at.c] = bitcast<u32>(factor * found.y);
}
