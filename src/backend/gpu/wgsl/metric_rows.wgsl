// Writes a ScoredRow of runtime/calls/metrics.hpp for each row of class scores. Needs
// metric_batch.wgsl, pair_teams.wgsl and math_hyperbolic.wgsl.
struct Params {
  rows: u32,
  cols: u32,
  has_weights: u32,
  target_cols: u32,
  lanes: u32,  // threads that share a row
  are_probabilities: u32,
  are_log_probabilities: u32,
  wants_loss: u32,
  zero: u32,
}
@group(0) @binding(0) var<uniform> p: Params;

const LEAST_PROBABILITY: f32 = 0x1p-126f;
const LAST_GAP: f32 = 0x1p-25f;  // a probability of 1 counts as 1 minus this

// The kinds of numbers that a row has.
const HAS_FINITE: u32 = 1u;
const HAS_MASKED: u32 = 2u;  // −∞
const HAS_INVALID: u32 = 4u;
const HAS_NEGATIVE: u32 = 8u;

struct Summary {
  key: u32,    // of the largest number
  place: u32,  // its first column
  kinds: u32,
  sum: Pair,
}
var<workgroup> summaries: array<u32, 3u * WG>;

fn kinds_of(x: f32) -> u32 {
  let unusual = select(HAS_INVALID, HAS_MASKED, bitcast<u32>(x) == 0xff800000u);
  return select(unusual, HAS_FINITE, is_finite(x)) | select(0u, HAS_NEGATIVE, is_negative(x));
}

// Summarises a row of the scores or of the targets. All threads must call it.
fn summary_of(row: u32, tid: u32, of_targets: bool) -> Summary {
  let cols = select(p.cols, p.target_cols, of_targets);
  let first = tid - tid % p.lanes;
  var own = Summary(0u, 0u, 0u, ZERO);
  for (var j = tid % p.lanes; j < cols; j += p.lanes) {
    var x: f32;
    if (of_targets) { x = targets[row * cols + j]; } else { x = predictions[row * cols + j]; }
    own.kinds |= kinds_of(x);
    if (is_finite(x)) { own.sum = p_add_f(own.sum, clamp(x, -2.0, 2.0)); }
    if (!of_targets && p.are_probabilities != 0u) { x = clamp(x, LEAST_PROBABILITY, 1.0); }
    if (key_of(x) > own.key) { own = Summary(key_of(x), j, own.kinds, own.sum); }
  }

  summaries[3u * tid] = own.key;
  summaries[3u * tid + 1u] = own.place;
  summaries[3u * tid + 2u] = own.kinds;
  workgroupBarrier();
  for (var k = first; k < first + p.lanes; k += 1u) {
    let key = summaries[3u * k];
    let place = summaries[3u * k + 1u];
    own.kinds |= summaries[3u * k + 2u];
    if (key > own.key || (key == own.key && place < own.place)) {
      own = Summary(key, place, own.kinds, own.sum);
    }
  }
  own.sum = team_total(own.sum, tid, p.lanes, 1u);
  return own;
}

fn sums_to_one(numbers: Summary) -> bool {
  return numbers.kinds == HAS_FINITE && abs(p_add_f(numbers.sum, -1.0).x) <= 1.0e-4;
}

// −∞ masks a class, if another one remains.
fn are_scores(kinds: u32) -> bool {
  let has_other = (kinds & HAS_FINITE) != 0u || (p.cols == 1u && p.are_log_probabilities != 0u);
  let may_mask = p.are_probabilities == 0u && has_other;
  return (kinds & HAS_INVALID) == 0u && (may_mask || (kinds & HAS_MASKED) == 0u);
}

// Log-probabilities of several classes are logits already.
fn logit_at(row: u32, j: u32) -> f32 {
  var x = predictions[row * p.cols + j];
  if (p.cols == 1u && p.are_log_probabilities != 0u) {
    x = st_exp(x);
  } else if (p.are_probabilities == 0u) {
    return x;
  }
  let share = clamp(x, LEAST_PROBABILITY, 1.0);
  if (p.cols == 1u) { return st_log(share) - st_log(max(1.0 - share, LAST_GAP)); }
  return select(st_log(share), -LAST_GAP, share == 1.0);
}

// Returns -Σ t·log softmax(z), for targets t of the sum `mass`. A single column z represents the
// logits (0, z). All threads must call it.
fn loss_of(row: u32, tid: u32, said: u32, truth: u32, mass: Pair) -> Pair {
  if (p.cols == 1u) {
    let z = select(1.0, -1.0, truth == 1u) * logit_at(row, 0u);
    return two_sum(max(z, 0.0), st_log1p(st_exp(-abs(z))));
  }
  let top = logit_at(row, said);
  var rest = ZERO;
  var behind = ZERO;
  var masked = 0.0;
  for (var j = tid % p.lanes; j < p.cols; j += p.lanes) {
    let z = logit_at(row, j);
    var share = select(0.0, 1.0, j == truth);
    if (p.target_cols > 1u) { share = targets[row * p.cols + j]; }
    if (!is_finite(z)) {
      masked += share;
      continue;
    }
    if (j != said) { rest = p_add_f(rest, st_exp(z - top)); }
    if (share > 0.0) { behind = p_add(behind, p_mul_f(two_sum(0.5 * top, -0.5 * z), share)); }
  }
  let spread = st_log1p(team_total(rest, tid, p.lanes, 1u).x);
  behind = 2.0 * team_total(behind, tid, p.lanes, 1u);
  if (team_total(p_of(masked), tid, p.lanes, 1u).x > 0.0) { return p_of(inf_value()); }
  return p_add(behind, p_mul_f(mass, spread));
}

fn run(group: u32, tid: u32) {
  if (group * (WG / p.lanes) >= p.rows) { return; }
  pair_zero = p.zero;
  let own = group * (WG / p.lanes) + tid / p.lanes;
  let row = min(own, p.rows - 1u);
  let scores = summary_of(row, tid, false);

  // Find the true class.
  let number = targets[row * p.target_cols];
  var is_class = is_weight(number) && number < f32(max(p.cols, 2u)) && number == round(number);
  var truth = u32(select(0.0, number, is_class));
  var mass = ONE;
  if (p.target_cols > 1u) {
    let shares = summary_of(row, tid, true);
    is_class = sums_to_one(shares);
    truth = shares.place;
    mass = shares.sum;
  }

  var loss = ZERO;
  if (p.wants_loss != 0u) { loss = loss_of(row, tid, scores.place, truth, mass); }
  if (tid % p.lanes != 0u || own != row) { return; }
  let is_valid = is_class && is_weight(weight_of(row)) && are_scores(scores.kinds);
  probe[row] = select(INVALID, 0u, is_valid);
  for (var k = 0u; k < 6u; k += 1u) { records[6u * row + k] = 0u; }
  if (!is_valid) { return; }

  // Write the record. A row that had to be converted to logits is not like probabilities.
  let z = logit_at(row, 0u);
  let is_binary = p.cols == 1u;
  var is_like = p.are_probabilities == 0u && sums_to_one(scores);
  if (is_binary) { is_like = z >= 0.0 && z <= 1.0; }
  store_double(6u * row, loss, 0);
  records[6u * row + 2u] = bitcast<u32>(weight_of(row));
  records[6u * row + 3u] = truth;
  records[6u * row + 4u] = select(scores.place, select(1u, 0u, is_negative(z)), is_binary);
  records[6u * row + 5u] = select(0u, 1u, is_like);
}
