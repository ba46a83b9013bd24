// Loads four adjacent elements of a as one vec4. Indices outside the matrix are clamped. The number
// of columns must be a multiple of 4.
@group(0) @binding(1) var<storage, read_write> a: array<vec4<f32>>;

fn load_a(i: u32, j: u32) -> vec4<f32> {
  let quads = p.a_cols / 4u;
  return a[(batch * p.a_rows + min(i, p.a_rows - 1u)) * quads + min(j / 4u, quads - 1u)];
}

// An operand whose columns are loaded uses matmul_a_words.wgsl instead.
fn load_column_a(i: u32, j: u32) -> vec4<f32> { return vec4<f32>(); }
