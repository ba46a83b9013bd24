// Loads four adjacent elements of a as one vec4, or zeros outside the matrix. The number of columns
// must be a multiple of 4.
@group(0) @binding(1) var<storage, read_write> a: array<vec4<f32>>;

fn load_a(i: u32, j: u32) -> vec4<f32> {
  if (i < p.a_rows && j < p.a_cols) { return a[(i * p.a_cols + j) / 4u]; }
  return vec4<f32>();
}
