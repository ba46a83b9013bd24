// The mean of evenly spaced rows of both sets. Points that are moved by it lose fewer digits in
// |p|² + |q|² − 2⟨p, q⟩. Needs point_sets.wgsl.
@group(0) @binding(4) var<storage, read_write> centre: array<f32>;

const SAMPLES: u32 = 16u;  // of each set

fn run(group: u32, tid: u32) {
  let k = group * WG + tid;
  if (k >= p.dim) { return; }
  pair_zero = p.zero;
  var sum = 0.0;
  for (var i = 0u; i < SAMPLES; i += 1u) {
    sum += in_unit_ball(i * p.rows / SAMPLES, k).x;
    sum += in_unit_ball(p.rows + i * (p.count - p.rows) / SAMPLES, k).x;
  }
  centre[k] = sum / f32(2u * SAMPLES);
}
