// Stores four adjacent elements of c as one vec4. The number of columns must be a multiple of 4.
@group(0) @binding(3) var<storage, read_write> c: array<vec4<f32>>;

fn store(piece: u32, i: u32, j: u32, products: vec4<f32>) {
  if (i >= p.m || j >= p.n) { return; }
  let at = ((piece * p.m + i) * p.n + j) / 4u;
  var sums = products;
  if (ACCUMULATE == 1u) { sums += c[at]; }
  c[at] = vec4<f32>(finished(sums.x, j), finished(sums.y, j + 1u), finished(sums.z, j + 2u),
                    finished(sums.w, j + 3u));
}
