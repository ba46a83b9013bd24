// Cumulative sums of rows. TEAM threads share a row, and each takes a run of its columns. A run's
// last result is computed in the same way as the next run's start, so that an element of 0 repeats
// the previous sum exactly. Needs sums.wgsl.
struct Params { rows: u32, cols: u32, reversed: u32, blocks: u32, zero: u32 }
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> x: array<f32>;
@group(0) @binding(2) var<storage, read_write> out: array<f32>;

var<workgroup> totals: array<vec2<f32>, WG>;

fn place(row: u32, j: u32) -> u32 {
  return row * p.cols + select(j, p.cols - 1u - j, p.reversed == 1u);
}

fn run(block: u32, lid: u32) {
  if (block >= p.blocks) { return; }
  let row = block * (WG / TEAM) + lid / TEAM;
  let each = (p.cols + TEAM - 1u) / TEAM;
  let begin = lid % TEAM * each;
  let end = select(0u, min(begin + each, p.cols), row < p.rows);

  var own = vec2<f32>(0.0, 0.0);
  for (var j = begin; j < end; j++) { own = sum_add(own, x[place(row, j)]); }
  totals[lid] = own;
  workgroupBarrier();

  var before = vec2<f32>(0.0, 0.0);
  for (var other = lid - lid % TEAM; other < lid; other++) {
    before = sum_join(before, totals[other]);
  }
  own = vec2<f32>(0.0, 0.0);
  for (var j = begin; j < end; j++) {
    own = sum_add(own, x[place(row, j)]);
    out[place(row, j)] = sum_value(sum_join(before, own));
  }
}
