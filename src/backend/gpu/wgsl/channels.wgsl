// The passes of batch normalisation over rows that have a column for each channel. With TERMS they
// write the terms of `channel_sums` to `out` and `g_scale`, and otherwise `channel_affine`.
struct Params { count: u32, channels: u32, has_g: u32, relu: u32 }
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> x: array<f32>;
@group(0) @binding(2) var<storage, read_write> centre: array<f32>;
@group(0) @binding(3) var<storage, read_write> scale: array<f32>;
@group(0) @binding(4) var<storage, read_write> shift: array<f32>;
@group(0) @binding(5) var<storage, read_write> g: array<f32>;
@group(0) @binding(6) var<storage, read_write> g_scale: array<f32>;
@group(0) @binding(7) var<storage, read_write> out: array<f32>;

fn run(group: u32, lid: u32) {
  if (group > (p.count - 1u) / WG || lid >= p.count - group * WG) { return; }
  let i = group * WG + lid;
  let c = i % p.channels;
  let centred = x[i] - centre[c];
  if (TERMS != 0u) {
    var term = centred;
    if (p.has_g != 0u) { term = g[i]; }
    out[i] = term;
    g_scale[i] = term * centred;
    return;
  }
  var sum = centred * scale[c] + shift[c];
  if (p.has_g != 0u) { sum += g[i] * g_scale[c]; }
  if (p.relu != 0u && sign_bit(sum) != 0u && !is_nan(sum)) { sum = 0.0; }
  out[i] = sum;
}
