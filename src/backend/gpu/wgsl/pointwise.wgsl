// Calls `visit`, which follows in the shader, for each element of an area of the result. Element
// (i, j) of an operand begins at its word first + i*row + j*col. `visit` interprets the settings.
struct Params {
  count: u32, cols: u32, row0: u32, col0: u32,
  a_first: u32, a_row: u32, a_col: u32,
  b_first: u32, b_row: u32, b_col: u32,
  c_first: u32, c_row: u32, c_col: u32,
  to_first: u32, to_row: u32, to_col: u32,
  zero: u32, s0: u32, s1: u32, s2: u32, s3: u32, s4: u32, s5: u32, s6: u32,
}
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> first_words: array<u32>;
@group(0) @binding(2) var<storage, read_write> second_words: array<u32>;
@group(0) @binding(3) var<storage, read_write> third_words: array<u32>;
@group(0) @binding(4) var<storage, read_write> result: array<u32>;

// An element's row and column, and its place in the three operands and in the result.
struct At { i: u32, j: u32, a: u32, b: u32, c: u32, to: u32 }

const WG: u32 = 256u;
fn run(group: u32, lane: u32) {
  for (var k = 0u; k < 4u; k++) {
    let number = group * 1024u + k * 256u + lane;
    if (number < p.count) {
      let i = number / p.cols;
      let j = number - i * p.cols;
      visit(At(p.row0 + i, p.col0 + j, p.a_first + i * p.a_row + j * p.a_col,
               p.b_first + i * p.b_row + j * p.b_col, p.c_first + i * p.c_row + j * p.c_col,
               p.to_first + i * p.to_row + j * p.to_col));
    }
  }
}
