// Loads four adjacent elements of b as one vec4, or zeros outside the matrix. The number of columns
// must be a multiple of 4.
@group(0) @binding(2) var<storage, read_write> b: array<vec4<f32>>;

fn load_b(i: u32, j: u32) -> vec4<f32> {
  if (i < p.b_rows && j < p.b_cols) { return b[(i * p.b_cols + j) / 4u]; }
  return vec4<f32>();
}
