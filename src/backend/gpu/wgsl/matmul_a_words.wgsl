// Loads four adjacent elements of a one by one. Indices outside the matrix are clamped.
@group(0) @binding(1) var<storage, read_write> a: array<f32>;

fn load_a(i: u32, j: u32) -> vec4<f32> {
  let row = (batch * p.a_rows + min(i, p.a_rows - 1u)) * p.a_cols;
  let last = p.a_cols - 1u;
  return vec4<f32>(a[row + min(j, last)], a[row + min(j + 1u, last)],
                   a[row + min(j + 2u, last)], a[row + min(j + 3u, last)]);
}

// Loads four elements of a column. What it returns for indices outside the matrix is arbitrary.
fn load_column_a(i: u32, j: u32) -> vec4<f32> {
  let at = (batch * p.a_rows + i) * p.a_cols + j;
  let last = (batch + 1u) * p.a_rows * p.a_cols - 1u;
  return vec4<f32>(a[min(at, last)], a[min(at + p.a_cols, last)],
                   a[min(at + 2u * p.a_cols, last)], a[min(at + 3u * p.a_cols, last)]);
}
