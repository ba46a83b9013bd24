// The passes `moments`, `merge` and `frame`, with the formulas and constants of column_moments.cpp.
// A column's moments are its mean, its variance, and its least and greatest value.
@group(0) @binding(1) var<storage, read_write> x: array<f32>;
@group(0) @binding(2) var<storage, read_write> other: array<f32>;
@group(0) @binding(3) var<storage, read_write> out: array<f32>;

fn own_moments(j: u32) -> vec4<f32> {
  return vec4<f32>(x[j], x[p.cols + j], x[2u * p.cols + j], x[3u * p.cols + j]);
}

fn other_moments(j: u32) -> vec4<f32> {
  if (!has(1u)) { return vec4<f32>(); }
  return vec4<f32>(other[j], other[p.cols + j], other[2u * p.cols + j], other[3u * p.cols + j]);
}

fn batch_moments(j: u32, lid: u32) -> vec4<f32> {
  let first = x[j];
  var part = vec4<f32>(0.0, 0.0, first, first);
  for (var i = lid / ACROSS; i < p.rows; i += DOWN) {
    let value = x[i * p.cols + j];
    let difference = value - first;
    var weighted = difference * p.first;
    if (has(1u)) { weighted *= other[i]; }
    part = vec4<f32>(part.x + weighted, part.y + weighted * difference, min(part.z, value),
                     max(part.w, value));
  }
  let total = combined(part, lid, ACROSS);
  var variance = total.y - total.x * total.x;
  if (is_finite(variance)) { variance = max(variance, 0.0); }
  return vec4<f32>(first + total.x, variance, total.z, total.w);
}

fn merged_moments(known: vec4<f32>, added: vec4<f32>, share: f32) -> vec4<f32> {
  let shift = added.x - known.x;
  let variance = (known.y + shift * share * shift) * (1.0 - share) + added.y * share;
  if (!is_finite(variance)) { return known; }
  if (!has(1u)) { return added; }
  return vec4<f32>(known.x + shift * share, variance, min(known.z, added.z), max(known.w, added.w));
}

fn frame_of(column: vec4<f32>, least_variance: f32) -> vec4<f32> {
  var centre = column.x;
  var variance = max(column.y, least_variance);
  if (p.first == 0.0) {
    centre = 0.0;
    variance += column.x * column.x;
  }
  var scale = st_sqrt(variance);
  let nearer = min(column.w - centre, centre - column.z);
  if (p.second != 0.0 && nearer > 0.0) {
    let reach = min(st_div(variance, max(nearer, 1.0e-30)), column.w - column.z);
    scale = max(scale, reach / 3.0);
  }
  if (scale > abs(centre) * 1.0e-6) { return vec4<f32>(centre, scale, st_div(1.0, scale), 0.0); }
  return vec4<f32>(centre, max(abs(centre), 1.0), 0.0, 0.0);
}

fn run(block: u32, lid: u32) {
  if (block >= p.blocks) { return; }
  let col = block * ACROSS + lid % ACROSS;
  let j = min(col, p.cols - 1u);
  var result = vec4<f32>();
  if (PASS == 0u) { result = batch_moments(j, lid); }
  if (PASS == 1u) { result = merged_moments(other_moments(j), own_moments(j), p.first); }
  if (PASS == 2u) { result = frame_of(own_moments(j), other_moments(j).y); }

  if (lid >= ACROSS || col != j) { return; }
  out[j] = result.x;
  out[p.cols + j] = result.y;
  out[2u * p.cols + j] = result.z;
  if (PASS != 2u) { out[3u * p.cols + j] = result.w; }
}
