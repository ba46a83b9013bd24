// Each workgroup computes one element of c, and its threads split the inner dimension. This serves
// products with few rows or columns whose operands are both contiguous along the inner dimension.
// Comes after a file that defines `total`.
@group(0) @binding(1) var<storage, read_write> a: array<f32>;
@group(0) @binding(2) var<storage, read_write> b: array<f32>;

fn run(group: u32, lane: u32) {
  if (group >= p.pieces * p.tiles) {
    return;
  }
  let piece = select(0u, group / p.tiles, SPLIT + BATCHED == 1u);
  if (BATCHED == 1u) { batch = piece; }
  let tile = group - piece * p.tiles;
  let begin = (piece - batch) * p.piece_length;
  let end = select(p.k, min(begin + p.piece_length, p.k), SPLIT == 1u);
  let row = (batch * p.m + tile / p.n) * p.k;
  let col = (batch * p.n + tile % p.n) * p.k;
  var even = 0.0;
  var odd = 0.0;
  for (var l = begin + lane; l < end; l += 2u * WG) {
    even = fma(a[row + l], b[col + l], even);
    if (l + WG < end) {
      odd = fma(a[row + l + WG], b[col + l + WG], odd);
    }
  }
  let sum = total(even + odd, lane);
  if (lane == 0u) {
    store_one(piece, tile / p.n, tile % p.n, sum);
  }
}
