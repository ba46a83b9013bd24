// Loads four adjacent elements of b one by one, with zeros outside the matrix.
@group(0) @binding(2) var<storage, read_write> b: array<f32>;

fn load_b(i: u32, j: u32) -> vec4<f32> {
  var out = vec4<f32>();
  if (i < p.b_rows) {
    for (var k = 0u; k < 4u; k++) {
      if (j + k < p.b_cols) { out[k] = b[i * p.b_cols + j + k]; }
    }
  }
  return out;
}
