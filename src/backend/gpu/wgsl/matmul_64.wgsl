// A workgroup computes a tile of 64×64, each of its 16×16 threads 4×4 elements in registers that
// are named one by one: an array of them would be kept in memory. The next slices of the operands
// are loaded while the present ones are multiplied. Comes after matmul_slices.
const WG: u32 = 256u;
fn run(group: u32, lane: u32) {
  if (group >= p.pieces * p.tiles) {
    return;
  }
  let piece = select(0u, group / p.tiles, SPLIT == 1u);
  let tile = group - piece * p.tiles;
  let begin = piece * p.piece_length;
  let end = select(p.k, min(begin + p.piece_length, p.k), SPLIT == 1u);
  let row0 = tile / p.tiles_n * 64u;
  let col0 = tile % p.tiles_n * 64u;
  let tx = lane % 16u;
  let ty = lane / 16u;
  var c00 = vec4<f32>();
  var c10 = vec4<f32>();
  var c20 = vec4<f32>();
  var c30 = vec4<f32>();
  var next_a0 = fetch_a(lane, row0, begin);
  var next_b0 = fetch_b(lane, col0, begin);
  for (var k0 = begin; k0 < end; k0 += BK) {
    workgroupBarrier();
    keep_a(lane, next_a0);
    keep_b(lane, next_b0);
    workgroupBarrier();
    if (k0 + BK < end) {
      next_a0 = fetch_a(lane, row0, k0 + BK);
      next_b0 = fetch_b(lane, col0, k0 + BK);
    }
    for (var k = 0u; k < BK; k++) {
      let a0 = slice_a[k * 16u + ty];
      let b0 = slice_b[k * 16u + tx];
      c00 = fma(a0.xxxx, b0, c00);
      c10 = fma(a0.yyyy, b0, c10);
      c20 = fma(a0.zzzz, b0, c20);
      c30 = fma(a0.wwww, b0, c30);
    }
  }
  let row = row0 + ty * 4u;
  let col = col0 + tx * 4u;
  store(piece, row, col, c00);
  store(piece, row + 1u, col, c10);
  store(piece, row + 2u, col, c20);
  store(piece, row + 3u, col, c30);
}
