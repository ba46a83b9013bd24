// Moves rows between two strided places, words as they are; steps wrap, so they may be negative.
// The `cols` columns are walked without a division: WG = skip_rows * cols + skip_cols. A row's
// number consists of its positions on AXES axes, of which the first in `Params` changes fastest.
// With ADDS, the words are floats, which are added to those of the result.
struct Params {
  count: u32, cols: u32, skip_rows: u32, skip_cols: u32, blocks: u32,
  from_first: u32, to_first: u32, from_col: u32, to_col: u32,
  size0: u32, from0: u32, to0: u32, size1: u32, from1: u32, to1: u32,
  size2: u32, from2: u32, to2: u32, from3: u32, to3: u32,
}
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> source: array<u32>;
@group(0) @binding(2) var<storage, read_write> result: array<u32>;

fn row_start(row: u32, step0: u32, step1: u32, step2: u32, step3: u32) -> u32 {
  if (AXES == 1u) { return row * step0; }
  let plane = row / p.size0;
  let block = plane / p.size1;
  return row % p.size0 * step0 + plane % p.size1 * step1 + block % p.size2 * step2 +
         block / p.size2 * step3;
}

fn run(block: u32, lid: u32) {
  if (block >= p.blocks) { return; }
  let first = block * (WG * EACH) + lid;
  var i = first / p.cols;
  var j = first - i * p.cols;
  for (var k = 0u; k < EACH; k++) {
    if (first + k * WG < p.count) {
      let at = p.to_first + row_start(i, p.to0, p.to1, p.to2, p.to3) + j * p.to_col;
      let row = row_start(i, p.from0, p.from1, p.from2, p.from3);
      var word = source[p.from_first + row + j * p.from_col];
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
