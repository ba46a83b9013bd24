// Row i of the result is row rows[i * STRIDE] of x, units of one or four words as they are. The
// `cols` units of a row are walked without a division: WG = skip_rows * cols + skip_cols.
// Only rows that lie among the `x_rows` from `x_row` on are written; `..._first` are the places of the
// first units and index.
struct Params {
  count: u32, cols: u32, skip_rows: u32, skip_cols: u32, blocks: u32,
  x_row: u32, x_rows: u32, x_first: u32, rows_first: u32, out_first: u32,
}
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> x: array<Unit>;
@group(0) @binding(2) var<storage, read_write> rows: array<u32>;
@group(0) @binding(3) var<storage, read_write> result: array<Unit>;

fn run(block: u32, lid: u32) {
  if (block >= p.blocks) { return; }
  let first = block * (WG * EACH) + lid;
  var i = first / p.cols;
  var j = first - i * p.cols;
  for (var k = 0u; k < EACH; k++) {
    let at = first + k * WG;
    if (at < p.count) {
      let row = rows[p.rows_first + i * STRIDE] - p.x_row;  // wraps where it lies before
      if (row < p.x_rows) { result[p.out_first + at] = x[p.x_first + row * p.cols + j]; }
    }
    i += p.skip_rows;
    j += p.skip_cols;
    if (j >= p.cols) {
      j -= p.cols;
      i += 1u;
    }
  }
}
