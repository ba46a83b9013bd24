// Writes the factors of the matrix product, the points minus the centre, and notes their squared
// norms. Needs point_sets.wgsl.
@group(0) @binding(4) var<storage, read_write> centre: array<f32>;
@group(0) @binding(5) var<storage, read_write> centred_points: array<f32>;
@group(0) @binding(6) var<storage, read_write> centred_others: array<f32>;

fn run(group: u32, tid: u32) {
  if (group * (WG / p.lanes) >= p.count) { return; }
  pair_zero = p.zero;
  let row = group * (WG / p.lanes) + tid / p.lanes;
  let dim = select(0u, p.dim, row < p.count);
  var sum = ZERO;
  for (var k = tid % p.lanes; k < dim; k += p.lanes) {
    let moved = p_add_f(in_unit_ball(row, k), -centre[k]).x;
    sum = p_add_product(sum, moved, moved);
    if (row < p.rows) {
      centred_points[row * dim + k] = moved;
    } else {
      centred_others[(row - p.rows) * dim + k] = moved;
    }
  }
  let square = team_total(p_settled(sum), tid, p.lanes, 1u).x;
  if (tid % p.lanes == 0u && row < p.count) { put_note(SQUARE, row, square); }
}
