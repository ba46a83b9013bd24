// Multiplies an element by s1 if its random number is at least s0, and otherwise by s2. That is 0,
// but a driver cannot see it, so an infinity or a NaN still gives NaN.
@group(0) @binding(2) var<storage, read_write> x: array<f32>;

fn put(i: u32, k: u32) {
  out[i] = x[i] * bitcast<f32>(select(p.s2, p.s1, k >= p.s0));
}
