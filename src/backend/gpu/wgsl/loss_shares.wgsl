// Divides each row's weight by the denominator of a weighted mean. The shares are 0 if that is 0,
// and NaN if a weight is negative or not finite. Stage 0 writes each workgroup's sums, stage 1
// divides by their total, and stage 2 does both in a single workgroup.
struct Params {
  rows: u32, classes: u32, blocks: u32, weighs_classes: u32, ignored: f32,
  weighs_rows: u32, stage: u32, zero: u32,
}
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(3) var<storage, read_write> weights: array<f32>;
@group(0) @binding(4) var<storage, read_write> partial_sums: array<f32>;
@group(0) @binding(5) var<storage, read_write> shares: array<f32>;

// A second sum of weights times this factor stands in for a sum that overflows.
const SMALLER: f32 = 0x1p-40f;

fn row_weight(row: u32) -> f32 {
  var weight = 1.0;
  if (p.weighs_rows != 0u) { weight = weights[row]; }
  if (!is_finite(weight) || bitcast<u32>(weight) > 0x80000000u) { return nan_value(); }
  return select(weight, 0.0, is_ignored(row));
}

fn run(block: u32, lid: u32) {
  if (block >= p.blocks) { return; }
  var sum = vec2<f32>(0.0);
  var smaller_sum = vec2<f32>(0.0);
  if (p.stage != 1u) {
    for (var row = block * WG + lid; row < p.rows; row += p.blocks * WG) {
      let term = row_weight(row) * class_weight(class_of(row));
      sum = sum_add(sum, term);
      smaller_sum = sum_add(smaller_sum, term * SMALLER);
    }
  } else if (lid < p.blocks) {
    sum.x = partial_sums[2u * lid];
    smaller_sum.x = partial_sums[2u * lid + 1u];
  }
  let mass = team_total(sum, lid);
  let smaller_mass = team_total(smaller_sum, lid);
  if (p.stage == 0u) {
    if (lid == 0u) {
      partial_sums[2u * block] = mass;
      partial_sums[2u * block + 1u] = smaller_mass;
    }
    return;
  }

  for (var row = block * WG + lid; row < p.rows; row += p.blocks * WG) {
    let weight = row_weight(row);
    var share = st_div(weight, mass);
    if (is_inf(mass)) { share = st_div(hidden(weight * SMALLER), smaller_mass); }
    if (is_nan(mass)) {
      share = nan_value();
    } else if (mass == 0.0 || weight == 0.0) {
      share = 0.0;
    }
    shares[row] = share;
  }
}
