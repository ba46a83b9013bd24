// Returns the absolute error |x − t| and its derivative, times the scale. The halves of x and t have
// a difference that cannot overflow.
fn evaluate(x: f32, t: f32, scale: f32) -> vec2<f32> {
  let d = x - t;
  let term = select(2.0 * (abs(0.5 * x - 0.5 * t) * scale), abs(d) * scale, is_finite(d));
  let is_zero = (bitcast<u32>(d) & 0x7FFFFFFFu) == 0u;
  return vec2<f32>(term, select(with_sign(scale, sign_bit(d)), 0.0, is_zero));
}
