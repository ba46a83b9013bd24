// Parameters of c (m,n) = op(a)·op(b). If the inner dimension k is split into several pieces, c
// holds one matrix per piece, and matmul_join.wgsl adds them. If BATCHED, each piece is instead the
// product of other matrices of a and b.
struct Params {
  m: u32,
  n: u32,
  k: u32,
  a_rows: u32,
  a_cols: u32,
  b_rows: u32,
  b_cols: u32,
  tiles_n: u32,
  tiles: u32,
  pieces: u32,
  piece_length: u32,
  first_col: u32,  // first column of b and of the bias
}
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(4) var<storage, read_write> bias: array<f32>;

var<private> batch: u32;

// Adds the column's bias and applies ReLU by the sign bit, so that NaN propagates.
fn finished(sum: f32, col: u32) -> f32 {
  var value = sum;
  if (BIAS == 1u) { value += bias[p.first_col + col]; }
  if (RELU == 0u) { return value; }
  let bits = bitcast<u32>(value);
  let is_negative = bits > 0x80000000u && bits <= 0xFF800000u;
  return bitcast<f32>(select(bits, 0u, is_negative));
}
