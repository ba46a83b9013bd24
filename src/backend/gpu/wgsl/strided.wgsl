// Moves a matrix between two strided places, words as they are; steps wrap, so they may be
// negative. Its `cols` columns are walked without a division: WG = skip_rows * cols + skip_cols.
// With ADDS, the words are floats, which are added to those of the result.
struct Params {
  count: u32, cols: u32, skip_rows: u32, skip_cols: u32, blocks: u32,
  from_first: u32, from_row: u32, from_col: u32,
  to_first: u32, to_row: u32, to_col: u32,
}
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> source: array<u32>;
@group(0) @binding(2) var<storage, read_write> result: array<u32>;

fn run(block: u32, lid: u32) {
  if (block >= p.blocks) { return; }
  let first = block * (WG * EACH) + lid;
  var i = first / p.cols;
  var j = first - i * p.cols;
  for (var k = 0u; k < EACH; k++) {
    if (first + k * WG < p.count) {
      let at = p.to_first + i * p.to_row + j * p.to_col;
      var word = source[p.from_first + i * p.from_row + j * p.from_col];
      if (ADDS == 1u) { word = bitcast<u32>(bitcast<f32>(result[at]) + bitcast<f32>(word)); }
      result[at] = word;
    }
    i += p.skip_rows;
    j += p.skip_cols;
    if (j >= p.cols) {
      j -= p.cols;
      i += 1u;
    }
  }
}
