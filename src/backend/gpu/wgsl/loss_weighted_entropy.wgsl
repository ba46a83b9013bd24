// Cross-entropy with weights and label smoothing: a target t counts as own·t + spread, times its
// class's weight. A team of TEAM threads replaces a row's log-probabilities by the gradient, and
// its share of the mean by its term of the loss. The term is NaN if the row's target is invalid.
struct Params {
  rows: u32, classes: u32, blocks: u32, weighs_classes: u32, ignored: f32,
  cols: u32, own: f32, spread: f32, zero: u32,
}
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(3) var<storage, read_write> logs: array<f32>;
@group(0) @binding(4) var<storage, read_write> terms: array<f32>;

fn target_at(row: u32, label: u32, j: u32) -> f32 {
  if (p.classes != 0u) { return select(0.0, 1.0, j == label); }
  let t = goal[row * p.cols + j];
  return select(t, nan_value(), t < 0.0);
}

fn weighted(t: f32, j: u32) -> f32 { return class_weight(j) * fma(p.own, t, p.spread); }

fn run(block: u32, lid: u32) {
  if (block >= p.blocks) { return; }
  let wanted = block * (WG / TEAM) + lid / TEAM;
  let row = min(wanted, p.rows - 1u);
  let end = select(0u, p.cols, wanted < p.rows);  // threads without a row only join the barriers
  let label = class_of(row);
  let share = terms[row];

  // A weighted target of 0 adds nothing, even with a logit of −∞.
  var targets = vec2<f32>(0.0);
  var weights = vec2<f32>(0.0);
  var losses = vec2<f32>(0.0);
  for (var j = lid % TEAM; j < end; j += TEAM) {
    let t = target_at(row, label, j);
    let weight = weighted(t, j);
    targets = sum_add(targets, t);
    weights = sum_add(weights, weight);
    if (weight > 0.0) { losses = sum_add(losses, -weight * logs[row * p.cols + j]); }
  }
  let target_sum = team_total(targets, lid);
  let mass = team_total(weights, lid);
  let loss = team_total(losses, lid);

  let is_skipped = bitcast<u32>(share) == 0u;
  for (var j = lid % TEAM; j < end; j += TEAM) {
    let at = row * p.cols + j;
    let slope = mass * st_exp(logs[at]) - weighted(target_at(row, label, j), j);
    logs[at] = select(slope * share, 0.0, is_skipped);
  }

  storageBarrier();  // every thread has now read its row's share
  if (end == 0u || lid % TEAM != 0u) { return; }
  let is_valid = is_ignored(row) || (!is_nan(target_sum) && abs(target_sum - 1.0) <= 1.0e-4);
  terms[row] = select(nan_value(), select(share * loss, 0.0, is_skipped), is_valid);
}
