// Two sets of points, whose rows are numbered together. Constant: LORENTZ, which is 1 if the rows
// begin with a time coordinate. Needs point_notes.wgsl.
struct Params {
  rows: u32,    // of the first set
  count: u32,   // of both sets
  dim: u32,
  fields: u32,  // that `notes` has room for
  lanes: u32,   // threads that share a row
  shift: i32,   // √κ = root·2^shift
  root: f32,
  root_low: f32,
  rim: f32,
  rim_low: f32,
  edge: f32,
  edge_low: f32,
  unit: f32,  // 1/√κ
  zero: u32,
}
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(3) var<storage, read_write> others: array<f32>;

fn place_of(row: u32, k: u32) -> u32 { return row * (p.dim + LORENTZ) + LORENTZ + k; }

fn coordinate(row: u32, k: u32) -> f32 {
  if (row < p.rows) { return points[place_of(row, k)]; }
  return others[place_of(row - p.rows, k)];
}

fn put_note(field: u32, row: u32, value: f32) {
  if (field < p.fields) { notes[field * p.count + row] = value; }
}

struct Ray {
  row: u32,
  scale: f32,
  factor: Pair,
}

fn ray_of(row: u32) -> Ray { return Ray(row, note(SCALE, row), pair_note(FACTOR, row)); }

fn direction(ray: Ray, k: u32) -> Pair {
  return p_mul_f(ray.factor, ray.scale * coordinate(ray.row, k));
}

// A coordinate in the unit ball. A row that is not finite counts as the origin.
fn in_unit_ball(row: u32, k: u32) -> Pair {
  if (!is_finite_point(row)) { return ZERO; }
  return p_mul(pair_note(SIZE, row), direction(ray_of(row), k));
}
