// Returns the squared error (x − t)² and its derivative. The scale is applied before
// squaring, to avoid overflow.
fn evaluate(x: f32, t: f32, scale: f32) -> vec2<f32> {
  let d = x - t;
  let share = select(2.0 * ((0.5 * x - 0.5 * t) * scale), d * scale, is_finite(d));
  return vec2<f32>(d * share, 2.0 * share);
}
