// Loads four adjacent elements of b one by one. Indices outside the matrix are clamped.
@group(0) @binding(2) var<storage, read_write> b: array<f32>;

fn load_b(i: u32, j: u32) -> vec4<f32> {
  let row = (batch * p.b_rows + min(i, p.b_rows - 1u)) * p.b_cols;
  let last = p.b_cols - 1u;
  return vec4<f32>(b[row + min(j, last)], b[row + min(j + 1u, last)],
                   b[row + min(j + 2u, last)], b[row + min(j + 3u, last)]);
}

// Loads four elements of a column. What it returns for indices outside the matrix is arbitrary.
fn load_column_b(i: u32, j: u32) -> vec4<f32> {
  let at = (batch * p.b_rows + i) * p.b_cols + j;
  let last = (batch + 1u) * p.b_rows * p.b_cols - 1u;
  return vec4<f32>(b[min(at, last)], b[min(at + p.b_cols, last)],
                   b[min(at + 2u * p.b_cols, last)], b[min(at + 3u * p.b_cols, last)]);
}
