// The gradients of a mean's points and weights, from the finished state. Needs mean_state.wgsl.
@group(0) @binding(6) var<storage, read_write> by_points: array<f32>;
@group(0) @binding(7) var<storage, read_write> by_weights: array<f32>;

// A point's gradient is its weight times v·on_v + s·on_s + x·on_x, where v is DIRECTION and
// s = x − m.
struct Pull {
  on_v: Pair,
  on_s: Pair,
  on_x: Pair,
  by_weight: Pair,
}

// Differentiates λ⟨v, x⟩ + b·(λ − 1). MEAN is 0 here, and AT_MEAN is b.
fn midpoint_pull(inner: Products, gap: Pair) -> Pull {
  let conformal = p_div(Pair(2.0, 0.0), gap);
  let weighted = p_mul(conformal, p_add(inner.sv, now[AT_MEAN]));
  return Pull(conformal, ZERO, p_mul(conformal, weighted), p_sub(weighted, now[AT_MEAN]));
}

// Differentiates ⟨v, log_m(x)⟩/Σ w. By the implicit function theorem, v is H⁻¹ times the mean's
// gradient.
fn frechet_pull(inner: Products, gap: Pair) -> Pull {
  let lg = logarithm_of(inner.ss, gap);
  let share = p_div(ONE, now[TOTAL]);
  let height = p_mul(lg.height, share);
  let slant = slant_of(inner);
  let by_weight = p_mul(height, slant);
  let decay = p_div(p_mul(lg.excess, share), p_mul(p_add_f(lg.sinh_squared, 1.0), gap));
  let through_distance = p_div(p_mul(decay, slant), gap);
  let on_s = p_add(2.0 * p_mul(height, now[AT_MEAN]), p_div(through_distance, now[GAP]));
  let on_x = p_sub(p_div(2.0 * by_weight, gap), p_mul(through_distance, lg.sinh_squared));
  return Pull(p_mul(height, now[GAP]), -on_s, on_x, by_weight);
}

// A point that was clamped to the ball has no derivative along itself.
fn without_radial_part(pull: Pull, inner: Products, gap: Pair) -> Pull {
  var vx = inner.sv;
  if (IS_FRECHET) { vx = p_add(vx, now[AT_MEAN]); }
  let sx = 0.5 * p_add(inner.ss, p_sub(now[GAP], gap));
  let along = p_add(p_mul(pull.on_v, vx), p_mul(pull.on_s, sx));
  return Pull(pull.on_v, pull.on_s, -p_div(along, p_sub(ONE, gap)), pull.by_weight);
}

fn store_row(row: u32, inner: Products) {
  let gap = pair_note(REST, row);
  var pull: Pull;
  if (IS_FRECHET) { pull = frechet_pull(inner, gap); } else { pull = midpoint_pull(inner, gap); }
  if (note(ACROSS, row) != 1.0) { pull = without_radial_part(pull, inner, gap); }

  let magnitude = select(nan_value(), now[MAGNITUDE].x, phase == DONE);
  let factor = factor_of(row);
  for (var j = thread % p.lanes; j < p.cols; j += p.lanes) {
    let s = from_mean(row, j, factor, note(SCALE, row));
    let sum = p_add(p_mul(pull.on_v, element(DIRECTION, j)), p_mul(pull.on_s, s));
    let value = p_add(sum, p_mul(pull.on_x, p_add(s, element(MEAN, j)))).x;
    by_points[row * p.cols + j] = value * weights[row] * note(ACROSS, row) * magnitude;
  }
  if (thread % p.lanes != 0u) { return; }
  let by_weight = p_div(pull.by_weight, Pair(p.root, p.root_low)).x;
  by_weights[row] = by_weight * p_power_of_two(-p.shift) * magnitude;
}

fn run(group: u32, tid: u32) {
  if (group >= p.groups * p.blocks) { return; }
  to_group(group / p.blocks, tid);
  load_scalars();
  let rows = rows_of_block(group % p.blocks);
  for (var start = rows.begin; start < rows.end; start += WG / p.lanes) {
    let row = start + tid / p.lanes;
    let inner = products_of(min(row, rows.end - 1u), select(0u, p.cols, row < rows.end));
    if (row < rows.end) { store_row(row, inner); }
  }
}
