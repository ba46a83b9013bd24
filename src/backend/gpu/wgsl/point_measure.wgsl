// Fills the notes of both sets of points. Needs point_sets.wgsl and lorentz_margin.wgsl.
var<workgroup> tops: array<u32, WG>;

fn put_pair(field: u32, row: u32, value: Pair) {
  put_note(field, row, value.x);
  put_note(field + 1u, row, value.y);
}

// The row is 2^power times a vector of this length.
fn note_ball_point(row: u32, norm: Pair, power: i32) {
  let root = Pair(p.root, p.root_low);
  let reach = p_mul(root, norm);
  var size = p_power_of_two(min(power + p.shift, 2)) * reach;
  let is_clamped = p_less(Pair(p.edge, p.edge_low), size);
  var factor = ONE;
  var across = 1.0;
  if (is_clamped) {
    size = Pair(p.rim, p.rim_low);
    factor = p_div(size, reach);
    across = scale_by_power(factor.x, -power - p.shift);
  }
  let gap = p_sub(ONE, p_square(size));

  put_note(SCALE, row, p_power_of_two(select(p.shift, -power, is_clamped)));
  put_pair(FACTOR, row, factor);
  put_pair(REST, row, gap);
  put_note(ROOT, row, p_sqrt(p_div(ONE, gap)).x);
  put_note(ACROSS, row, across);
  put_note(BEND, row, select(0.0, -across * (p.root / p.rim) * (p.root / p.rim), is_clamped));
  put_note(STRETCH, row, select(2.0 * p.root / gap.x, 0.0, is_clamped));
  put_note(RADIAL, row, 0.0);
  put_pair(SIZE, row, root);
}

fn note_lorentz_point(row: u32, norm: Pair, power: i32) {
  let reach = p_mul(Pair(p.root, p.root_low), norm);
  var space = p_power_of_two(min(power + p.shift, 60)) * reach;
  let is_clamped = space.x > L_EDGE;
  if (is_clamped) { space = p_of(L_MAX); }
  let time = p_sqrt(p_add_f(p_square(space), 1.0));
  let beyond = p_add_f(time, 1.0);
  var across = 1.0 / beyond.x;
  let radial = select(across / time.x, 0.0, is_clamped);
  if (is_clamped) { across = scale_by_power(1.0 / reach.x, -power - p.shift); }
  var factor = ZERO;
  if (norm.x > 0.0) { factor = p_div(ONE, norm); }

  put_note(SCALE, row, p_power_of_two(-power));
  put_pair(FACTOR, row, factor);
  put_pair(REST, row, p_div(p_add_f(p_div(ONE, p_add(time, space)), 1.0), beyond));
  put_note(ROOT, row, p_sqrt(0.5 * beyond).x);
  put_note(ACROSS, row, across);
  put_note(BEND, row, radial - across);
  put_note(STRETCH, row, radial * space.x);
  put_note(RADIAL, row, radial);
  put_pair(SIZE, row, p_div(space, beyond));
}

fn run(group: u32, tid: u32) {
  if (group * (WG / p.lanes) >= p.count) { return; }
  pair_zero = p.zero;
  let own = group * (WG / p.lanes) + tid / p.lanes;
  let row = min(own, p.count - 1u);
  let lane = tid % p.lanes;

  // Find the exponent of the largest coordinate, so that no square overflows or underflows.
  var top = 0u;
  for (var k = lane; k < p.dim; k += p.lanes) {
    top = max(top, bitcast<u32>(coordinate(row, k)) & 0x7fffffffu);
  }
  tops[tid] = top;
  workgroupBarrier();
  for (var k = 0u; k < p.lanes; k += 1u) { top = max(top, tops[tid - lane + k]); }
  let power = clamp(i32(top >> 23u) - 127, -126, 126);

  // Measure the scaled row.
  var sum = ZERO;
  for (var k = lane; k < p.dim; k += p.lanes) {
    let scaled = p_power_of_two(-power) * coordinate(row, k);
    sum = p_add(sum, two_prod(scaled, scaled));
  }
  let norm = p_sqrt(team_total(sum, tid, p.lanes, 1u));
  if (lane != 0u || own != row) { return; }

  if (LORENTZ == 1u) {
    note_lorentz_point(row, norm, power);
  } else {
    note_ball_point(row, norm, power);
  }
  if (top >= 0x7f800000u) { put_note(ROOT, row, 0.0); }
}
