// Rotary position embedding. Each thread computes one element. The first `rotated` columns form
// blocks of two halves.
struct Params { size: u32, cols: u32, half_width: u32, rotated: u32 }
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> x: array<f32>;
@group(0) @binding(2) var<storage, read_write> cosines: array<f32>;
@group(0) @binding(3) var<storage, read_write> sines: array<f32>;
@group(0) @binding(4) var<storage, read_write> out: array<f32>;

fn run(group: u32, lid: u32) {
  if (group > (p.size - 1u) / WG || lid >= p.size - group * WG) { return; }
  let i = group * WG + lid;
  let col = i % p.cols;
  if (col >= p.rotated) {
    out[i] = x[i];
    return;
  }
  let angle = i / p.cols * p.half_width + col % p.half_width;
  if (col / p.half_width % 2u == 0u) {
    out[i] = x[i] * cosines[angle] - x[i + p.half_width] * sines[angle];
  } else {
    out[i] = x[i] * cosines[angle] + x[i - p.half_width] * sines[angle];
  }
}
