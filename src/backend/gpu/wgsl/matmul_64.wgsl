// A tile of 64×64. Each of the 16×16 threads has 4×4 elements.
var<private> c0: vec4<f32>;
var<private> c1: vec4<f32>;
var<private> c2: vec4<f32>;
var<private> c3: vec4<f32>;

fn multiply_at(k: u32, lane: u32) {
  let a0 = slice_a[place_a(k, lane / 16u)];
  let b0 = slice_b[place_b(k, lane % 16u)];
  c0 = fma(a0.xxxx, b0, c0);
  c1 = fma(a0.yyyy, b0, c1);
  c2 = fma(a0.zzzz, b0, c2);
  c3 = fma(a0.wwww, b0, c3);
}

fn store_tile(piece: u32, row0: u32, col0: u32, lane: u32) {
  let row = row0 + lane / 16u * 4u;
  let col = col0 + lane % 16u * 4u;
  store(piece, row, col, c0);
  store(piece, row + 1u, col, c1);
  store(piece, row + 2u, col, c2);
  store(piece, row + 3u, col, c3);
}
