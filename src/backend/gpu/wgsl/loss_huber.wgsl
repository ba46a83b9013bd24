// Returns Huber's loss with the threshold s3 and its derivative, times the scale. The halves of x
// and t have a difference that cannot overflow.
fn evaluate(x: f32, t: f32, scale: f32) -> vec2<f32> {
  let d = x - t;
  if (is_nan(d)) { return vec2<f32>(nan_value()); }
  let slope = select(d, with_sign(p.s3, sign_bit(d)), abs(d) > p.s3);
  let share = slope * scale;
  let far_term = 2.0 * (share * ((0.5 * x - 0.5 * t) - 0.25 * slope));
  return vec2<f32>(select(far_term, share * (d - 0.5 * slope), is_finite(d)), share);
}
