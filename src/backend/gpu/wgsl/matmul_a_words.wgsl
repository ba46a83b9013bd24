// Loads four adjacent elements of a one by one, with zeros outside the matrix.
@group(0) @binding(1) var<storage, read_write> a: array<f32>;

fn load_a(i: u32, j: u32) -> vec4<f32> {
  var out = vec4<f32>();
  if (i < p.a_rows) {
    for (var k = 0u; k < 4u; k++) {
      if (j + k < p.a_cols) { out[k] = a[i * p.a_cols + j + k]; }
    }
  }
  return out;
}
