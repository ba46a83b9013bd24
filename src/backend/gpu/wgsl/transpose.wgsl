// Tiles of 32 x 32 through workgroup memory; the odd row length keeps columns in different banks.
// Rows of x begin x_row elements apart, those of out out_row.
struct Params {
  rows: u32, cols: u32, tiles_across: u32, blocks: u32,
  x_first: u32, x_row: u32, out_first: u32, out_row: u32,
}
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> x: array<u32>;
@group(0) @binding(2) var<storage, read_write> out: array<u32>;

var<workgroup> tile: array<u32, 32u * 33u>;

const WG: u32 = 256u;
fn run(block: u32, lid: u32) {
  if (block >= p.blocks) { return; }
  let row0 = block / p.tiles_across * 32u;
  let col0 = block % p.tiles_across * 32u;
  let across = lid % 32u;
  let down = lid / 32u;
  for (var k = down; k < 32u; k += 8u) {
    if (row0 + k < p.rows && col0 + across < p.cols) {
      tile[k * 33u + across] = x[p.x_first + (row0 + k) * p.x_row + col0 + across];
    }
  }
  workgroupBarrier();
  for (var k = down; k < 32u; k += 8u) {
    if (col0 + k < p.cols && row0 + across < p.rows) {
      out[p.out_first + (col0 + k) * p.out_row + row0 + across] = tile[across * 33u + k];
    }
  }
}
