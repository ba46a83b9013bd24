// Loads four adjacent elements of b as one vec4. Indices outside the matrix are clamped. The number
// of columns must be a multiple of 4.
@group(0) @binding(2) var<storage, read_write> b: array<vec4<f32>>;

fn load_b(i: u32, j: u32) -> vec4<f32> {
  let quads = p.b_cols / 4u;
  return b[(batch * p.b_rows + min(i, p.b_rows - 1u)) * quads + min(j / 4u, quads - 1u)];
}

// An operand whose columns are loaded uses matmul_b_words.wgsl instead.
fn load_column_b(i: u32, j: u32) -> vec4<f32> { return vec4<f32>(); }
