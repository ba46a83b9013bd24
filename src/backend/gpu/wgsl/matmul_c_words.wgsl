// Stores the elements of c one by one.
@group(0) @binding(3) var<storage, read_write> c: array<f32>;

fn store_one(piece: u32, i: u32, j: u32, product: f32) {
  let at = (piece * p.m + i) * p.n + j;
  var sum = product;
  if (ACCUMULATE == 1u) { sum += c[at]; }
  c[at] = finished(sum, j);
}

fn store(piece: u32, i: u32, j: u32, products: vec4<f32>) {
  if (i >= p.m) { return; }
  for (var k = 0u; k < 4u; k++) {
    if (j + k < p.n) { store_one(piece, i, j + k, products[k]); }
  }
}
