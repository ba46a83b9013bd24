// An elementwise loss. `evaluate`, defined earlier in the shader, returns an element's term and
// derivative, times a scale. A workgroup writes the sum of its terms. With WEIGHTED the scale
// includes the share of the element's row, and a row whose share is 0 gives zeros.
struct Params {
  count: u32,
  blocks: u32,
  scale: f32,  // 1/count, or 1/cols with WEIGHTED
  has_gradient: u32,
  checked: u32,
  s0: f32,
  s1: f32,
  s2: f32,
  s3: f32,
  cols: u32,
}
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> prediction: array<f32>;
@group(0) @binding(2) var<storage, read_write> goal: array<f32>;
@group(0) @binding(3) var<storage, read_write> sums: array<f32>;
@group(0) @binding(4) var<storage, read_write> gradient: array<f32>;
@group(0) @binding(5) var<storage, read_write> shares: array<f32>;

fn pair_at(i: u32) -> vec2<f32> {
  let at = min(i, p.count - 1u);
  return vec2<f32>(prediction[at], goal[at]);
}

// Returns the term of element i, and also writes its gradient.
fn term_at(i: u32, pair: vec2<f32>) -> f32 {
  if (i >= p.count) { return 0.0; }
  var share = 1.0;
  if (WEIGHTED == 1u) { share = shares[i / p.cols]; }
  var e = vec2<f32>(0.0);
  if (bitcast<u32>(share) != 0u) { e = evaluate(pair.x, pair.y, share * p.scale); }
  if (p.has_gradient != 0u) { gradient[i] = e.y; }
  return e.x;
}

fn run(block: u32, lid: u32) {
  if (block >= p.blocks) { return; }
  var sum = 0.0;
  for (var k = 0u; k < EACH; k += 4u) {
    let i = (block * EACH + k) * WG + lid;
    // All four elements are read before any is written, so that the loads overlap.
    let first = pair_at(i);
    let second = pair_at(i + WG);
    let third = pair_at(i + 2u * WG);
    let fourth = pair_at(i + 3u * WG);
    sum += (term_at(i, first) + term_at(i + WG, second)) +
           (term_at(i + 2u * WG, third) + term_at(i + 3u * WG, fourth));
  }
  sum = total(sum, lid);
  if (lid == 0u) { sums[block] = sum; }
}
