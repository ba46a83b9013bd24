// The targets and class weights of a loss. `p.classes` is the number of classes if `goal` is a
// column of class numbers, and 0 otherwise. `p.ignored` is NaN if no class is ignored.
@group(0) @binding(1) var<storage, read_write> goal: array<f32>;
@group(0) @binding(2) var<storage, read_write> class_weights: array<f32>;

const NO_CLASS: u32 = 0xFFFFFFFFu;

fn class_of(row: u32) -> u32 {
  let k = goal[row];
  if (is_nan(k) || k < 0.0 || k >= f32(p.classes) || k != floor(k)) { return NO_CLASS; }
  return u32(k);
}

fn is_ignored(row: u32) -> bool {
  if (p.classes == 0u || is_nan(p.ignored)) { return false; }
  return !is_nan(goal[row]) && goal[row] == p.ignored;
}

fn class_weight(k: u32) -> f32 {
  if (p.weighs_classes == 0u || k == NO_CLASS) { return 1.0; }
  return class_weights[k];
}

// Returns a compensated sum over the team in each of its threads.
fn team_total(sum: vec2<f32>, lid: u32) -> f32 {
  workgroupBarrier();  // every thread has now read the previous sum
  return sum_value(team_sum(vec2<f32>(sum_value(sum), 0.0), lid));
}
