// The steps of a geometric barycenter, one for each STEP. Each strides over the cells with `blocks`
// workgroups, and leaves a part for each workgroup, which the next step adds up.
struct Params {
  cells: u32, blocks: u32,
  slot: u32,   // COLLECT: the density's row in `stack`; POOL: the number of those rows
  first: u32,  // the number of the first density, or of the first result
  pools: u32, powers: u32,  // the workgroups of POOL and of EXPONENTIATE
  power: f32, alpha: f32, zero: u32,
}
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> density: array<f32>;
@group(0) @binding(2) var<storage, read_write> stack: array<f32>;
@group(0) @binding(3) var<storage, read_write> weights: array<f32>;  // negative in place of 0
@group(0) @binding(4) var<storage, read_write> logs: array<f32>;
@group(0) @binding(5) var<storage, read_write> means: array<f32>;
@group(0) @binding(6) var<storage, read_write> group_parts: array<f32>;
@group(0) @binding(7) var<storage, read_write> report: array<f32>;  // it begins with the masses

const COLLECT: u32 = 0u;
const WEIGH: u32 = 1u;
const POOL: u32 = 2u;
const EXPONENTIATE: u32 = 3u;
const TEAM: u32 = WG;
// It marks a cell that a density lacks, and lies below the logarithm of every positive float32.
const NO_LOG: f32 = -200.0;

// Copies a density into the stack, and sums its masses. A negative one makes the sum NaN.
fn collect(block: u32, lid: u32) {
  var sum = vec2<f32>();
  for (var i = block * WG + lid; i < p.cells; i += p.blocks * WG) {
    let mass = density[i];
    stack[p.slot * p.cells + i] = mass;
    sum = sum_add(sum, select(mass, nan_value(), bitcast<u32>(mass) > 0x80000000u));
  }
  let found = group_sum(sum, lid);
  if (lid == 0u) { group_parts[p.slot * p.blocks + block] = found; }
}

fn sum_of_parts(first: u32, count: u32, lid: u32) -> f32 {
  var sum = vec2<f32>();
  for (var i = lid; i < count; i += WG) { sum = sum_add(sum, group_parts[first + i]); }
  return group_sum(sum, lid);
}

// Adds the parts of one density's mass. There are `pools` of them.
fn weigh(block: u32, lid: u32) {
  let mass = sum_of_parts(block * p.pools, p.pools, lid);
  if (lid == 0u) { report[p.first + block] = mass; }
}

// Adds the stack's densities to a cell's mean logarithm and mean share. The logarithms are those of
// the masses, so that no division underflows.
fn pooled(i: u32) -> vec2<f32> {
  var of_logs = vec2<f32>();
  var of_shares = vec2<f32>();
  if (p.first > 0u) {
    of_logs.x = logs[i];
    of_shares.x = means[i];
  }
  var is_empty = of_logs.x == NO_LOG;
  for (var u = 0u; u < p.slot; u++) {
    let weight = weights[p.first + u];
    let mass = stack[u * p.cells + i];
    if (weight >= 0.0) {
      is_empty = is_empty || (bitcast<u32>(mass) << 1u) == 0u;
      of_logs = sum_add_product(of_logs, st_log(mass), weight);
      of_shares = sum_add(of_shares, st_div(mass, report[p.first + u]) * weight);
    }
  }
  if (is_empty) { return vec2<f32>(NO_LOG, 0.0); }
  return vec2<f32>(sum_value(of_logs), sum_value(of_shares));
}

// The parts are the largest logarithms, and then the sums of the means.
fn pool(block: u32, lid: u32) {
  var top = NO_LOG;
  var sum = vec2<f32>();
  for (var i = block * WG + lid; i < p.cells; i += p.blocks * WG) {
    let cell = pooled(i);
    logs[i] = cell.x;
    means[i] = cell.y;
    top = max(top, cell.x);
    sum = sum_add(sum, cell.y);
  }
  let found = vec2<f32>(group_max(top, lid), group_sum(sum, lid));
  if (lid == 0u) {
    group_parts[block] = found.x;
    group_parts[p.blocks + block] = found.y;
  }
}

fn largest_log(lid: u32) -> f32 {
  var top = NO_LOG;
  for (var i = lid; i < p.pools; i += WG) { top = max(top, group_parts[i]); }
  return group_max(top, lid);
}

// The largest logarithm is subtracted first, since the power may be large.
fn powered(mean_log: f32, top: f32) -> f32 {
  return select(st_exp((mean_log - top) * p.power), 0.0, mean_log == NO_LOG);
}

fn exponentiate(block: u32, lid: u32) {
  let top = largest_log(lid);
  var sum = vec2<f32>();
  for (var i = block * WG + lid; i < p.cells; i += p.blocks * WG) {
    sum = sum_add(sum, powered(logs[i], top));
  }
  let found = group_sum(sum, lid);
  if (lid == 0u) { group_parts[2u * p.pools + block] = found; }
}

// Writes a stage, and reports this workgroup's parts of its entropy and divergence.
fn mix_stage(block: u32, lid: u32) {
  let top = largest_log(lid);
  let of_powers = sum_of_parts(2u * p.pools, p.powers, lid);
  let of_means = select(sum_of_parts(p.pools, p.pools, lid), 1.0, p.alpha == 1.0);
  var entropy = vec2<f32>();
  var divergence = vec2<f32>();
  for (var i = block * WG + lid; i < p.cells; i += p.blocks * WG) {
    let mean_log = logs[i];
    let share = means[i] / of_means * (1.0 - p.alpha) + powered(mean_log, top) / of_powers * p.alpha;
    density[i] = share;
    let own_log = select(st_log(share), 0.0, share == 0.0);
    entropy = sum_add(entropy, -(share * own_log));
    divergence = sum_add(divergence, share * (own_log - mean_log));
  }
  let found = vec2<f32>(group_sum(entropy, lid), group_sum(divergence, lid));
  if (lid == 0u) {
    report[p.first + block] = select(nan_value(), found.x, of_powers > 0.0 && of_means > 0.0);
    report[p.first + p.blocks + block] = found.y;
  }
}

fn run(block: u32, lid: u32) {
  if (block >= p.blocks) { return; }
  switch (STEP) {
    case COLLECT: { collect(block, lid); }
    case WEIGH: { weigh(block, lid); }
    case POOL: { pool(block, lid); }
    case EXPONENTIATE: { exponentiate(block, lid); }
    default: { mix_stage(block, lid); }
  }
}
