// Layer normalisation. GRAD 0 computes y = x̂⊙w + b. GRAD 1 computes the gradient with respect to
// x, and each workgroup's column sums of g⊙x̂ and of g, which add up to the gradients of w and b.
// A team of threads keeps its row in registers (PER slots of four elements per thread) and sums it
// in two rounds. A row that is split into pieces needs one dispatch per round, and one for the
// results. Comes after layer_norm_fours.wgsl or layer_norm_words.wgsl.
struct Params {
  rows: u32,
  cols: u32,
  splits: u32,
  blocks: u32,
  known: u32,  // number of rounds whose sums an earlier dispatch computed
  eps: f32,
  has_w: u32,
  has_b: u32,
  has_y: u32,
  sums: u32,  // how many of those two column sums are wanted
  zero: u32,
}
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> x: array<Unit>;
@group(0) @binding(2) var<storage, read_write> g: array<Unit>;  // GRAD 0: the bias
@group(0) @binding(3) var<storage, read_write> w: array<Unit>;
// GRAD 1: the gradient with respect to x
@group(0) @binding(4) var<storage, read_write> y: array<Unit>;
@group(0) @binding(5) var<storage, read_write> products: array<Unit>;
@group(0) @binding(6) var<storage, read_write> piece_sums: array<f32>;  // [row][sum][piece]
@group(0) @binding(7) var<storage, read_write> row_levels: array<vec4<f32>>;
@group(0) @binding(8) var<storage, read_write> row_spreads: array<vec4<f32>>;

const PIECE: u32 = 4u * PER * TEAM;
const OF_X: u32 = 0u;
const OF_G: u32 = 1u;
const OF_W: u32 = 2u;
const TO_Y: u32 = 0u;
const TO_PRODUCTS: u32 = 1u;
// A row with an element above VAST is multiplied by SHRINK, or its sum of squares might overflow.
const VAST: f32 = 0x1p47f;
const SHRINK: f32 = 0x1p-80f;

// A thread's position: the index and first element of its row, and its range of columns.
struct Place { row: u32, first: u32, begin: u32, end: u32, lane: u32 }
struct Slot { number: u32, x: vec4<f32>, g: vec4<f32> }
// The scale and mean of a row. `damping` scales large deviations to about 1, so that their products
// with the incoming gradient g stay within float32.
struct Centre { scale: f32, mean: f32, damping: f32 }
// `rest` is the rounding error of the mean. With h = g⊙w (incoming gradient times weight) and the
// normalised row x̂, `lift` is mean(h) and `tilt` is mean(h⊙x̂).
struct Moments { rest: f32, inverse: f32, slope: f32, lift: f32, tilt: f32 }

fn unit_of(source: u32, i: u32) -> Unit {
  if (source == OF_X) { return x[i]; }
  if (source == OF_G) { return g[i]; }
  return w[i];
}

fn put_unit(result: u32, i: u32, v: Unit) {
  if (result == TO_Y) { y[i] = v; } else { products[i] = v; }
}

// Returns a thread's position. Threads beyond the last row get an empty piece of row 0.
fn place_of(block: u32, lid: u32) -> Place {
  let task = block * (WG / TEAM) + lid / TEAM;
  let row = task / p.splits;
  if (row >= p.rows) { return Place(0u, 0u, 0u, 0u, 0u); }
  let begin = (task % p.splits) * PIECE;
  return Place(row, row * p.cols, begin, min(begin + PIECE, p.cols), lid % TEAM);
}

fn slot_of(at: Place, number: u32) -> Slot {
  var s = Slot(number, load(OF_X, at.first, at, number), vec4<f32>());
  if (GRAD == 1u) { s.g = load(OF_G, at.first, at, number); }
  return s;
}

fn weighted(at: Place, s: Slot, v: vec4<f32>) -> vec4<f32> {
  if (p.has_w == 0u) { return v; }
  return v * load(OF_W, 0u, at, s.number);
}

var<workgroup> exchange: array<vec4<f32>, WG>;

// team_sums returns the team's sums to every thread, added in a fixed order. GATHER is the number
// of threads that each add one part of them.
const GATHER: u32 = select(select(1u, 4u, TEAM > 8u), 16u, TEAM > 64u);
fn team_sums(own: vec4<f32>, lid: u32) -> vec4<f32> {
  if (TEAM == 1u) { return own; }
  exchange[lid] = own;
  workgroupBarrier();
  if (lid % TEAM < GATHER) {
    var share = own;
    for (var i = GATHER; i < TEAM; i += GATHER) { share += exchange[lid + i]; }
    exchange[lid] = share;
  }
  workgroupBarrier();
  var sums = vec4<f32>();
  for (var i = 0u; i < GATHER; i++) { sums += exchange[lid - lid % TEAM + i]; }
  workgroupBarrier();
  return sums;
}

fn put_piece(at: Place, sums: vec4<f32>) {
  if (at.lane != 0u) { return; }
  let first = 4u * at.row * p.splits + at.begin / PIECE;
  for (var k = 0u; k < 4u; k++) { piece_sums[first + k * p.splits] = sums[k]; }
}

fn sum_of(v: vec4<f32>) -> f32 { return (v.x + v.y) + (v.z + v.w); }

fn deviations(at: Place, s: Slot, c: Centre) -> vec4<f32> {
  return select(vec4<f32>(), s.x * c.scale - c.mean, inside(at, s.number));
}

// Round 1 sums the deviations from the row's first element, so that a constant row gets its exact
// mean. It sums them both unscaled and multiplied by SHRINK. It also counts the elements above
// VAST, and sums the absolute values of the scaled deviations.
fn levels_of(at: Place, s: Slot, pivot: f32) -> vec4<f32> {
  if (s.number >= PER) { return vec4<f32>(); }
  // The XOR with p.zero (always 0) stops drivers from subtracting first, which may overflow.
  var shrunk = s;
  shrunk.x = bitcast<vec4<f32>>(bitcast<vec4<u32>>(s.x * SHRINK) ^ vec4<u32>(p.zero));
  let small = deviations(at, shrunk, Centre(1.0, pivot * SHRINK, 1.0));
  return vec4<f32>(sum_of(deviations(at, s, Centre(1.0, pivot, 1.0))), sum_of(small),
                   select(0.0, 1.0, any(abs(s.x) > vec4<f32>(VAST))),
                   select(0.0, sum_of(abs(small)), GRAD == 1u));
}

fn centre_of(levels: vec4<f32>, pivot: f32) -> Centre {
  let cols = f32(p.cols);
  let is_vast = levels.z > 0.0;
  let damping = cols / max(cols, select(levels.w * (1.0 / SHRINK), levels.w, is_vast));
  if (is_vast) { return Centre(SHRINK, pivot * SHRINK + levels.y / cols, damping); }
  return Centre(1.0, pivot + levels.x / cols, damping);
}

// Round 2 computes Σd, Σd², Σh and the damped Σh⊙d, where d are the deviations from the mean and h
// is the incoming gradient times the weight.
fn spreads_of(at: Place, s: Slot, c: Centre) -> vec4<f32> {
  if (s.number >= PER) { return vec4<f32>(); }
  let d = deviations(at, s, c);
  if (GRAD == 0u) { return vec4<f32>(sum_of(d), sum_of(d * d), 0.0, 0.0); }
  let h = weighted(at, s, s.g);
  return vec4<f32>(sum_of(d), sum_of(d * d), sum_of(h), sum_of(h * (d * c.damping)));
}

fn moments_of(spreads: vec4<f32>, c: Centre) -> Moments {
  let means = spreads / f32(p.cols);
  let variance = means.y - means.x * means.x;
  // A constant row of huge numbers has variance 0, and its scaled eps has underflowed to 0 too.
  let is_flat = c.scale != 1.0 && !is_nan(variance) && variance <= 0.0;
  let inverse = select(1.0 / sqrt(variance + p.eps * c.scale * c.scale), 0.0, is_flat);
  let slope = select(inverse * c.scale, 1.0 / sqrt(p.eps), is_flat);
  let tilt = (means.w - means.x * c.damping * means.z) * (inverse / c.damping);
  return Moments(means.x, inverse, slope, means.z, tilt);
}

fn put_results(at: Place, s: Slot, c: Centre, m: Moments) {
  if (s.number >= PER) { return; }
  let normed = (deviations(at, s, c) - m.rest) * m.inverse;
  if (GRAD == 0u) {
    var value = weighted(at, s, normed);
    if (p.has_b != 0u) { value += load(OF_G, 0u, at, s.number); }
    store(TO_Y, at, s.number, value);
    return;
  }
  if (p.has_y != 0u) {
    store(TO_Y, at, s.number, (weighted(at, s, s.g) - m.lift - normed * m.tilt) * m.slope);
  }
}

// Adds a slot of all rows of the workgroup, and stores the sums in a row of `products`. Threads
// without a row have zeros.
fn put_column_sums(at: Place, slot: u32, v: vec4<f32>, row: u32, lid: u32) {
  exchange[lid] = v;
  for (var step = WG / 2u; step >= TEAM; step /= 2u) {
    workgroupBarrier();
    if (lid < step) { exchange[lid] += exchange[lid + step]; }
  }
  if (lid < TEAM) {
    let to = Place(row, row * p.cols, at.begin, at.end, at.lane);
    store(TO_PRODUCTS, to, slot, exchange[lid]);
  }
  workgroupBarrier();
}

fn put_parameter_sums(at: Place, s: Slot, slot: u32, c: Centre, m: Moments, block: u32, lid: u32) {
  if (slot >= PER) { return; }
  let terms = s.g * ((deviations(at, s, c) - m.rest) * m.inverse);
  let row = block / p.splits;
  put_column_sums(at, slot, select(vec4<f32>(), terms, inside(at, slot)), row, lid);
  if (p.sums > 1u) { put_column_sums(at, slot, s.g, p.blocks + row, lid); }
}

fn run(block: u32, lid: u32) {
  if (block >= p.blocks) { return; }
  let at = place_of(block, lid);
  let pivot = leading(at);
  let s0 = slot_of(at, 0u);
  let s1 = slot_of(at, 1u);
  let s2 = slot_of(at, 2u);
  let s3 = slot_of(at, 3u);
  var sums = vec4<f32>();
  if (p.known > 0u) {
    sums = row_levels[at.row];
  } else {
    sums = team_sums((levels_of(at, s0, pivot) + levels_of(at, s1, pivot)) +
                     (levels_of(at, s2, pivot) + levels_of(at, s3, pivot)), lid);
  }
  let c = centre_of(sums, pivot);
  if (p.known > 1u) {
    sums = row_spreads[at.row];
  } else if (p.known == 1u || p.splits == 1u) {
    sums = team_sums((spreads_of(at, s0, c) + spreads_of(at, s1, c)) +
                     (spreads_of(at, s2, c) + spreads_of(at, s3, c)), lid);
  }
  if (p.splits > 1u && p.known < 2u) {
    put_piece(at, sums);
    return;
  }
  let m = moments_of(sums, c);
  put_results(at, s0, c, m);
  put_results(at, s1, c, m);
  put_results(at, s2, c, m);
  put_results(at, s3, c, m);
  if (GRAD == 0u || p.sums == 0u) { return; }
  put_parameter_sums(at, s0, 0u, c, m, block, lid);
  put_parameter_sums(at, s1, 1u, c, m, block, lid);
  put_parameter_sums(at, s2, 2u, c, m, block, lid);
  put_parameter_sums(at, s3, 3u, c, m, block, lid);
}
