// A tile of 128×128. Each of the 16×16 threads has 8×8 elements, in registers that are named one by
// one because an array may be kept in memory.
var<private> c00: vec4<f32>;
var<private> c01: vec4<f32>;
var<private> c10: vec4<f32>;
var<private> c11: vec4<f32>;
var<private> c20: vec4<f32>;
var<private> c21: vec4<f32>;
var<private> c30: vec4<f32>;
var<private> c31: vec4<f32>;
var<private> c40: vec4<f32>;
var<private> c41: vec4<f32>;
var<private> c50: vec4<f32>;
var<private> c51: vec4<f32>;
var<private> c60: vec4<f32>;
var<private> c61: vec4<f32>;
var<private> c70: vec4<f32>;
var<private> c71: vec4<f32>;

fn multiply_at(k: u32, lane: u32) {
  let a0 = slice_a[place_a(k, lane / 16u)];
  let a1 = slice_a[place_a(k, lane / 16u) + 16u];
  let b0 = slice_b[place_b(k, lane % 16u)];
  let b1 = slice_b[place_b(k, lane % 16u) + 16u];
  c00 = fma(a0.xxxx, b0, c00);
  c01 = fma(a0.xxxx, b1, c01);
  c10 = fma(a0.yyyy, b0, c10);
  c11 = fma(a0.yyyy, b1, c11);
  c20 = fma(a0.zzzz, b0, c20);
  c21 = fma(a0.zzzz, b1, c21);
  c30 = fma(a0.wwww, b0, c30);
  c31 = fma(a0.wwww, b1, c31);
  c40 = fma(a1.xxxx, b0, c40);
  c41 = fma(a1.xxxx, b1, c41);
  c50 = fma(a1.yyyy, b0, c50);
  c51 = fma(a1.yyyy, b1, c51);
  c60 = fma(a1.zzzz, b0, c60);
  c61 = fma(a1.zzzz, b1, c61);
  c70 = fma(a1.wwww, b0, c70);
  c71 = fma(a1.wwww, b1, c71);
}

fn store_tile(piece: u32, row0: u32, col0: u32, lane: u32) {
  let row = row0 + lane / 16u * 4u;
  let col = col0 + lane % 16u * 4u;
  store(piece, row, col, c00);
  store(piece, row, col + 64u, c01);
  store(piece, row + 1u, col, c10);
  store(piece, row + 1u, col + 64u, c11);
  store(piece, row + 2u, col, c20);
  store(piece, row + 2u, col + 64u, c21);
  store(piece, row + 3u, col, c30);
  store(piece, row + 3u, col + 64u, c31);
  store(piece, row + 64u, col, c40);
  store(piece, row + 64u, col + 64u, c41);
  store(piece, row + 65u, col, c50);
  store(piece, row + 65u, col + 64u, c51);
  store(piece, row + 66u, col, c60);
  store(piece, row + 66u, col + 64u, c61);
  store(piece, row + 67u, col, c70);
  store(piece, row + 67u, col + 64u, c71);
}
