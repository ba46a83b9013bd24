// Adds the result of the second product to the close pairs' sum, and turns that gradient with
// respect to a point of the unit ball into the gradient of its row. Needs point_sets.wgsl.
@group(0) @binding(4) var<storage, read_write> centred: array<f32>;
@group(0) @binding(5) var<storage, read_write> weighted_others: array<f32>;
@group(0) @binding(6) var<storage, read_write> gradient: array<f32>;

fn by_point(row: u32, k: u32) -> f32 {
  let at = row * p.dim + k;
  return gradient[place_of(row, k)] + fma(note(WEIGHTS, row), centred[at], -weighted_others[at]);
}

fn run(group: u32, tid: u32) {
  if (group * (WG / p.lanes) >= p.rows) { return; }
  pair_zero = p.zero;
  let own = group * (WG / p.lanes) + tid / p.lanes;
  let row = min(own, p.rows - 1u);
  let dim = select(0u, p.dim, own == row);
  let ray = ray_of(row);

  var sum = ZERO;
  for (var k = tid % p.lanes; k < dim; k += p.lanes) {
    sum = p_add_product(sum, by_point(row, k), direction(ray, k).x);
  }
  let inner = team_total(p_settled(sum), tid, p.lanes, 1u).x;
  let along = note(BEND, row) * inner + note(STRETCH, row) * note(SLOPES, row) +
              note(RADIAL, row) * note(OUTWARDS, row);

  for (var k = tid % p.lanes; k < dim; k += p.lanes) {
    let value = fma(along, direction(ray, k).x, note(ACROSS, row) * by_point(row, k));
    gradient[place_of(row, k)] = select(nan_value(), value, is_finite_point(row));
    if (LORENTZ == 1u && k == 0u) { gradient[row * (dim + 1u)] = 0.0; }
  }
}
