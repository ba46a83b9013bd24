// GRAD 0 computes other + dropout(activate(x + bias)). GRAD 1 takes that result's gradient as
// `other`, and computes the gradient of x. With SUMS, each workgroup also writes the column sums of
// its results. A thread has four adjacent columns, which are one block of the random stream, in EACH
// rows. The functions `activate` and `slope` come before this.
struct Params {
  rows: u32, fours: u32, tiles: u32, blocks: u32,
  seed_low: u32, seed_high: u32, first_low: u32, first_high: u32, threshold: u32, scale: f32,
  zero: f32,  // a driver cannot see that it is 0, so a dropped infinity or NaN still gives NaN
}
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> x: array<vec4<f32>>;
@group(0) @binding(2) var<storage, read_write> bias: array<vec4<f32>>;
@group(0) @binding(3) var<storage, read_write> other: array<vec4<f32>>;
@group(0) @binding(4) var<storage, read_write> out: array<vec4<f32>>;
@group(0) @binding(5) var<storage, read_write> column_sums: array<vec4<f32>>;

const ACROSS: u32 = 8u;
const DOWN: u32 = WG / ACROSS;
const EACH: u32 = 4u;
var<workgroup> of_threads: array<vec4<f32>, WG>;

fn dropped(v: vec4<f32>, at: u32) -> vec4<f32> {
  if (DROPOUT == 0u) { return v; }
  let low = p.first_low + at;
  let high = p.first_high + u32(low < at);
  let words = philox(vec4<u32>(low, high, 0u, 0u), vec2<u32>(p.seed_low, p.seed_high));
  let is_kept = (words >> vec4<u32>(8u)) >= vec4<u32>(p.threshold);
  return v * select(vec4<f32>(p.zero), vec4<f32>(p.scale), is_kept);
}

fn biased(at: u32, col: u32) -> vec4<f32> {
  if (BIAS == 0u) { return x[at]; }
  return x[at] + bias[col];
}

fn result_at(at: u32, col: u32) -> vec4<f32> {
  let z = biased(at, col);
  let y = dropped(vec4<f32>(activate(z.x), activate(z.y), activate(z.z), activate(z.w)), at);
  if (OTHER == 0u) { return y; }
  return other[at] + y;
}

fn gradient_at(at: u32, col: u32) -> vec4<f32> {
  let g = dropped(other[at], at);
  if (ACTIVATION == 0u) { return g; }
  let z = biased(at, col);
  return vec4<f32>(slope(z.x, g.x), slope(z.y, g.y), slope(z.z, g.z), slope(z.w, g.w));
}

fn run(block: u32, lid: u32) {
  if (block >= p.blocks) { return; }
  let band = block / p.tiles;
  let col = (block % p.tiles) * ACROSS + lid % ACROSS;
  var sum = vec4<f32>();
  for (var k = 0u; k < EACH; k++) {
    let row = (band * EACH + k) * DOWN + lid / ACROSS;
    if (row < p.rows && col < p.fours) {
      let at = row * p.fours + col;
      var v = vec4<f32>();
      if (GRAD == 0u) { v = result_at(at, col); } else { v = gradient_at(at, col); }
      out[at] = v;
      sum += v;
    }
  }
  if (SUMS == 0u) { return; }

  of_threads[lid] = sum;
  for (var step = WG / 2u; step >= ACROSS; step /= 2u) {
    workgroupBarrier();
    if (lid < step) { of_threads[lid] += of_threads[lid + step]; }
  }
  if (lid < ACROSS && col < p.fours) { column_sums[band * p.fours + col] = of_threads[lid]; }
}
