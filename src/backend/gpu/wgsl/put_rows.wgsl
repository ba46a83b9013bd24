// Writes rows into a table. A row that is listed again directly after itself keeps its first values.
struct Params { count: u32, cols: u32, groups: u32 }
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> source: array<u32>;
@group(0) @binding(2) var<storage, read_write> rows: array<u32>;
@group(0) @binding(3) var<storage, read_write> table: array<u32>;

fn run(group: u32, tid: u32) {
  let i = group * WG + tid;
  if (group >= p.groups || i >= p.count) { return; }
  let k = i / p.cols;
  let row = rows[k * STRIDE];
  if (k > 0u) {
    if (rows[(k - 1u) * STRIDE] == row) { return; }
  }
  table[row * p.cols + i % p.cols] = source[i];
}
