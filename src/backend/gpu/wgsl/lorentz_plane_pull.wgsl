// Gradients of the operations in lorentz_plane.wgsl, in the order of the operands. GRADIENT = 1.

@group(0) @binding(4) var<storage, read_write> rows_g: array<u32>;
@group(0) @binding(5) var<storage, read_write> out_x: array<u32>;
@group(0) @binding(6) var<storage, read_write> out_other: array<u32>;
@group(0) @binding(7) var<storage, read_write> out_third: array<u32>;

// raw_g reads the incoming gradient of space column j. raw_g_time reads the incoming gradient of
// the time coordinate, or of a scalar result.
fn raw_g(j: u32) -> f32 { return bitcast<f32>(rows_g[base_g + j + select(0u, 1u, TIMED_OUT)]); }
fn raw_g_time() -> f32 {
  if (!TIMED_OUT && !ONLY_NUMBER) { return 0.0; }
  return bitcast<f32>(rows_g[base_g]);
}

// Returns the binary exponent that rescales a point's gradient. It accounts for clamping the point
// to the largest allowed radius, and for the scale of the vector operand.
fn power_by_point(k: i32) -> i32 {
  var sum = power[3] - max(0, k + p.shift - MOST_POWER);
  if (LINEAR) { sum = sum + p.shift + power[select(1, 2, HAS_THIRD)]; }
  if (OP == OP_SQUARED_DIST) { sum = sum - p.shift; }
  return sum;
}

fn put_time(k: u32, at: u32, bits: u32) {
  if ((p.wanted & (1u << k)) == 0u) { return; }
  if (k == 0u) { out_x[at] = bits; }
  if (k == 1u) { out_other[at] = bits; }
  if (k == 2u) { out_third[at] = bits; }
}

fn finish(local: u32, row: u32) {
  let f = frame_of(local);
  let i = inputs_of(local, f);
  let by = plane_gradients(i, p_of(scale[3] * raw_g_time()), Flat(f.arriving.along, f.arriving.across));
  var unit = ONE;
  if (OP == OP_SQUARED_DIST) { unit = p_div(ONE, root_kappa()); }
  let first = local * OUTPUTS * ENTRIES;
  keep(first, f, i, by.x, unit);
  if (TWO_POINTS) { keep(first + ENTRIES, f, i, by.y, unit); } else { keep(first + ENTRIES, f, i, by.v, unit); }
  if (HAS_THIRD) { keep(first + 2u * ENTRIES, f, i, by.v, unit); }
  let at = row * (p.cols + 1u);
  put_time(0u, at, finished(0.0, 0));
  put_time(1u, at, finished(select(0.0, by.t.x, OP == OP_EGRAD2RGRAD), power[3]));
  if (HAS_THIRD) { put_time(2u, at, finished(0.0, 0)); }
  if (OP == OP_GEODESIC) {
    put_time(2u, row, finished(p_div(by.t, root_kappa()).x, power[3] - p.shift));
  }
}

fn store_entry(local: u32, row: u32, j: u32) {
  let first = local * OUTPUTS * ENTRIES;
  let at = row * (p.cols + 1u) + j + 1u;
  if ((p.wanted & 1u) != 0u) { out_x[at] = finished(combined(first, j), power_by_point(power[0])); }
  if ((p.wanted & 2u) != 0u) {
    let exponent = select(power[3], power_by_point(power[1]), TWO_POINTS);
    out_other[at] = finished(combined(first + ENTRIES, j), exponent);
  }
  if (HAS_THIRD && (p.wanted & 4u) != 0u) {
    out_third[at] = finished(combined(first + 2u * ENTRIES, j), power[3]);
  }
}

const STORES_ROWS: bool = true;
