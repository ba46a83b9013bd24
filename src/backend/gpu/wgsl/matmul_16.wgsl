// A tile of 128×16, for results with few columns. Each of the 64×4 threads has 2×4 elements.
var<private> c0: vec4<f32>;
var<private> c1: vec4<f32>;

fn multiply_at(k: u32, lane: u32) {
  let row = lane / 4u * 2u;
  let quad = place_a(k, row / 4u);
  let b0 = slice_b[place_b(k, lane % 4u)];
  c0 = fma(vec4<f32>(slice_a[quad][row % 4u]), b0, c0);
  c1 = fma(vec4<f32>(slice_a[quad][row % 4u + 1u]), b0, c1);
}

fn store_tile(piece: u32, row0: u32, col0: u32, lane: u32) {
  let row = row0 + lane / 4u * 2u;
  let col = col0 + lane % 4u * 4u;
  store(piece, row, col, c0);
  store(piece, row + 1u, col, c1);
}
