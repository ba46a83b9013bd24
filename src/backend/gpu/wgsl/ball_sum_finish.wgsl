// Adds up blocks of pairs: out(i, j) = Σ_b in(i, b, j), in order. Constant WG. Needs pair.wgsl.

struct Params {
  count: u32,  // of results
  width: u32,
  blocks: u32,
  zero: u32,
}
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> blocks: array<vec2<f32>>;
@group(0) @binding(2) var<storage, read_write> out: array<vec2<f32>>;

fn run(group: u32, tid: u32) {
  let at = group * WG + tid;
  if (at >= p.count) { return; }
  pair_zero = p.zero;
  let first = (at / p.width) * p.blocks * p.width + at % p.width;
  var sum = vec2<f32>(0.0, 0.0);
  for (var b = 0u; b < p.blocks; b = b + 1u) { sum = p_add(sum, blocks[first + b * p.width]); }
  out[at] = sum;
}
