// The passes of batch normalisation over rows that have a column for each channel. With TERMS they
// write the sums of `channel_sums` over bands of BAND rows to `out` and `g_scale`, and otherwise
// `channel_affine`.
struct Params { count: u32, channels: u32, has_g: u32, relu: u32 }
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> x: array<f32>;
@group(0) @binding(2) var<storage, read_write> centre: array<f32>;
@group(0) @binding(3) var<storage, read_write> scale: array<f32>;
@group(0) @binding(4) var<storage, read_write> shift: array<f32>;
@group(0) @binding(5) var<storage, read_write> g: array<f32>;
@group(0) @binding(6) var<storage, read_write> g_scale: array<f32>;
@group(0) @binding(7) var<storage, read_write> out: array<f32>;

fn sum_band(i: u32) {
  let c = i % p.channels;
  let first = i / p.channels * BAND;
  let end = min(first + BAND, p.count / p.channels);
  if (first >= end) { return; }
  var terms = 0.0;
  var products = 0.0;
  for (var row = first; row < end; row += 1u) {
    let at = row * p.channels + c;
    let centred = x[at] - centre[c];
    var term = centred;
    if (p.has_g != 0u) { term = g[at]; }
    terms += term;
    products += term * centred;
  }
  out[i] = terms;
  g_scale[i] = products;
}

fn run(group: u32, lid: u32) {
  if (group > (p.count - 1u) / WG || lid >= p.count - group * WG) { return; }
  let i = group * WG + lid;
  if (TERMS != 0u) {
    sum_band(i);
    return;
  }
  let c = i % p.channels;
  let centred = x[i] - centre[c];
  var sum = centred * scale[c] + shift[c];
  if (p.has_g != 0u) { sum += g[i] * g_scale[c]; }
  if (p.relu != 0u && sign_bit(sum) != 0u && !is_nan(sum)) { sum = 0.0; }
  out[i] = sum;
}
