// Writes a ColumnMoments of runtime/calls/metrics.hpp for each chunk of rows and each column. A
// workgroup has `across` columns of one chunk. Needs metric_batch.wgsl and pair_teams.wgsl.
struct Params {
  rows: u32,
  cols: u32,
  has_weights: u32,
  chunks: u32,
  across: u32,
  wants_spread: u32,
  zero: u32,
}
@group(0) @binding(0) var<uniform> p: Params;

// The maxima of a column, over the rows that have weight. Terms are scaled by their exponents, so
// that squares stay within float32's range.
const TOP_WEIGHT: u32 = 0u;
const TOP_ERROR: u32 = 1u;  // of half the errors
const TOP_SIZE: u32 = 2u;   // of the targets' magnitudes
const TOP_TARGET: u32 = 3u;  // a key; the origin of the sums, so that equal targets have no spread
const ANY_INVALID: u32 = 4u;
const TOPS: u32 = 5u;
var<workgroup> tops: array<atomic<u32>, TOPS * 16u>;

// This thread's column and rows.
var<private> column: u32;
var<private> first_row: u32;
var<private> end_row: u32;
var<private> first_top: u32;

fn half_error(row: u32) -> Pair {
  let at = row * p.cols + column;
  return two_sum(0.5 * predictions[at], -0.5 * targets[at]);
}

fn find_tops() {
  var own: array<u32, TOPS>;
  for (var row = first_row; row < end_row; row += WG / p.across) {
    let w = weight_of(row);
    let t = targets[row * p.cols + column];
    if (!is_weight(w) || !is_finite(t) || !is_finite(predictions[row * p.cols + column])) {
      own[ANY_INVALID] = INVALID;
    } else if (w > 0.0) {
      own[TOP_WEIGHT] = max(own[TOP_WEIGHT], bitcast<u32>(w));
      own[TOP_ERROR] = max(own[TOP_ERROR], bitcast<u32>(abs(half_error(row).x)));
      own[TOP_SIZE] = max(own[TOP_SIZE], bitcast<u32>(abs(t)));
      own[TOP_TARGET] = max(own[TOP_TARGET], key_of(t));
    }
  }
  for (var k = 0u; k < TOPS; k += 1u) { atomicMax(&tops[first_top + k], own[k]); }
}

fn top_of(which: u32) -> u32 { return atomicLoad(&tops[first_top + which]); }
fn power_of(which: u32) -> i32 { return clamp(i32(top_of(which) >> 23u) - 127, -126, 126); }
fn origin() -> f32 {
  return p_power_of_two(-power_of(TOP_SIZE)) * number_of_key(top_of(TOP_TARGET));
}

// Returns the sums of w, w·|e|, w·e², w·d and w·d², for errors e and targets d minus the origin.
fn scaled_sums() -> array<Pair, 5> {
  var sums: array<Pair, 5>;
  let of_weight = p_power_of_two(-power_of(TOP_WEIGHT));
  let of_error = p_power_of_two(-power_of(TOP_ERROR));
  let of_target = p_power_of_two(-power_of(TOP_SIZE));
  let start = origin();
  for (var row = first_row; row < end_row; row += WG / p.across) {
    let w = of_weight * weight_of(row);
    if (!(w > 0.0)) { continue; }
    let error = of_error * half_error(row);
    let weighted = p_mul_f(error, w);
    sums[0] = p_add_f(sums[0], w);
    sums[1] = p_add(sums[1], select(1.0, -1.0, error.x < 0.0) * weighted);
    sums[2] = p_add(sums[2], p_mul(weighted, error));
    if (p.wants_spread == 0u) { continue; }
    let apart = two_sum(of_target * targets[row * p.cols + column], -start);
    sums[3] = p_add(sums[3], p_mul_f(apart, w));
    sums[4] = p_add(sums[4], p_mul(p_mul_f(apart, w), apart));
  }
  return sums;
}

fn run(group: u32, tid: u32) {
  let tiles = (p.cols + p.across - 1u) / p.across;
  if (group >= p.chunks * tiles) { return; }
  pair_zero = p.zero;
  let chunk = group / tiles;
  let chunk_rows = (p.rows + p.chunks - 1u) / p.chunks;
  column = group % tiles * p.across + tid % p.across;
  first_row = chunk * chunk_rows + tid / p.across;
  end_row = select(0u, min(p.rows, (chunk + 1u) * chunk_rows), column < p.cols);
  first_top = tid % p.across * TOPS;

  if (tid < TOPS * 16u) { atomicStore(&tops[tid], 0u); }
  workgroupBarrier();
  find_tops();
  workgroupBarrier();
  if (top_of(ANY_INVALID) != 0u) { end_row = 0u; }
  var sums = scaled_sums();
  for (var k = 0u; k < 5u; k += 1u) { sums[k] = team_total(sums[k], tid, WG / p.across, p.across); }
  if (tid >= p.across || column >= p.cols) { return; }

  var mean = ZERO;
  var spread = ZERO;
  if (p.wants_spread != 0u && sums[0].x > 0.0) {
    let offset = p_div(sums[3], sums[0]);
    mean = p_add_f(offset, origin());
    spread = p_sub(sums[4], p_mul(offset, sums[3]));
    if (spread.x < 0.0) { spread = ZERO; }
  }
  let at = chunk * p.cols + column;
  let of_weight = power_of(TOP_WEIGHT);
  let of_error = power_of(TOP_ERROR) + 1;
  probe[at] = top_of(ANY_INVALID);
  store_double(10u * at, sums[0], of_weight);
  store_double(10u * at + 2u, sums[1], of_weight + of_error);
  store_double(10u * at + 4u, sums[2], of_weight + 2 * of_error);
  store_double(10u * at + 6u, mean, power_of(TOP_SIZE));
  store_double(10u * at + 8u, spread, of_weight + 2 * power_of(TOP_SIZE));
}
