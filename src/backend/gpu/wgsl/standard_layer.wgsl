// The passes `measure`, `step` and `rebase`, with the formulas of standard_step.cpp. `ColumnPass`
// says what the last four operands are in each.
@group(0) @binding(1) var<storage, read_write> weights: array<f32>;
@group(0) @binding(2) var<storage, read_write> bias: array<f32>;
@group(0) @binding(3) var<storage, read_write> inputs: array<f32>;
@group(0) @binding(4) var<storage, read_write> targets: array<f32>;
@group(0) @binding(5) var<storage, read_write> fifth: array<f32>;
@group(0) @binding(6) var<storage, read_write> sixth: array<f32>;
@group(0) @binding(7) var<storage, read_write> seventh: array<f32>;
@group(0) @binding(8) var<storage, read_write> out: array<f32>;

// The centre, the scale and the inverse scale of input i.
fn input_at(i: u32) -> vec4<f32> {
  if (!has(2u)) { return vec4<f32>(0.0, 1.0, 1.0, 0.0); }
  return vec4<f32>(inputs[i], inputs[p.rows + i], inputs[2u * p.rows + i], 0.0);
}

// The centre and the scale of output j, the loss's slope, and the bias's gradient.
fn output_at(j: u32) -> vec4<f32> {
  var y = vec4<f32>(0.0, 1.0, 1.0, 0.0);
  if (has(3u)) { y = vec4<f32>(targets[j], targets[p.cols + j], targets[p.cols + j], 0.0); }
  if (PASS == 5u) { return y; }
  if (has(5u)) { y.w = sixth[j]; }
  if (has(6u)) { y.z = seventh[j]; }
  return y;
}

fn measure(block: u32, j: u32, rows: u32, lid: u32) {
  let y = output_at(j);
  var part = vec4<f32>();
  for (var i = lid / ACROSS; i < rows; i += DOWN) {
    let x = input_at(i);
    let w = weights[i * p.cols + j];
    let slope = st_div((fifth[i * p.cols + j] - x.x * y.w) * x.z, y.z);
    let size = st_div(w * x.y, y.y);
    part += vec4<f32>(slope * slope, size * size, w * x.x, 0.0);
  }
  let column = combined(part, lid, ACROSS);

  var squares = vec4<f32>();
  if (lid < ACROSS && rows > 0u) {
    let slope = st_div(y.w, y.z);
    var size = 0.0;
    if (has(1u)) { size = st_div(bias[j] + column.z - y.x, y.y); }
    squares = vec4<f32>(column.x, column.y, slope * slope, size * size);
  }
  let total = combined(squares, lid, 1u);
  if (lid != 0u) { return; }
  out[4u * block] = total.x;
  out[4u * block + 1u] = total.y;
  out[4u * block + 2u] = total.z;
  out[4u * block + 3u] = total.w;
}

fn take_step(j: u32, rows: u32, lid: u32) {
  let y = output_at(j);
  let factor = st_div(y.y, y.z);
  var shift = 0.0;
  for (var i = lid / ACROSS; i < rows; i += DOWN) {
    let x = input_at(i);
    let change = (fifth[i * p.cols + j] - x.x * y.w) * x.z * (factor * p.first) * x.z;
    weights[i * p.cols + j] -= change;
    shift += change * x.x;
  }
  let total = combined(vec4<f32>(shift), lid, ACROSS).x;
  if (lid < ACROSS && rows > 0u && has(1u)) { bias[j] -= factor * p.second * y.w - total; }
}

fn rebase(j: u32, rows: u32, lid: u32) {
  let former = output_at(j);
  var y = vec2<f32>(0.0, 1.0);
  if (has(5u)) { y = vec2<f32>(sixth[j], sixth[p.cols + j]); }
  let factor = st_div(y.y, former.y);
  var shifts = vec4<f32>();
  for (var i = lid / ACROSS; i < rows; i += DOWN) {
    let before = input_at(i);
    var x = vec2<f32>(0.0, 1.0);
    if (has(4u)) { x = vec2<f32>(fifth[i], fifth[p.rows + i]); }
    let w = weights[i * p.cols + j];
    let next = w * st_div(before.y, x.y) * factor;
    out[i * p.cols + j] = next;
    shifts += vec4<f32>(w * before.x, next * x.x, 0.0, 0.0);
  }
  let total = combined(shifts, lid, ACROSS);
  if (lid < ACROSS && rows > 0u && has(1u)) {
    seventh[j] = (bias[j] + total.x - former.x) * factor + y.x - total.y;
  }
}

// A thread beyond the last column has no rows.
fn run(block: u32, lid: u32) {
  if (block >= p.blocks) { return; }
  let col = block * ACROSS + lid % ACROSS;
  let j = min(col, p.cols - 1u);
  let rows = select(0u, p.rows, col == j);
  if (PASS == 3u) { measure(block, j, rows, lid); }
  if (PASS == 4u) { take_step(j, rows, lid); }
  if (PASS == 5u) { rebase(j, rows, lid); }
}
