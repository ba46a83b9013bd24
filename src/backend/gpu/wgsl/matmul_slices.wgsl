// A workgroup computes a tile of TILE_ROWS × TILE_COLS elements. It stages the operands in workgroup
// memory, in slices of 16 along the inner dimension, and loads the next slices while it multiplies
// the present ones. TRANS_A, TRANS_B: whether an operand is stored transposed. A file that defines
// `multiply_at` and `store_tile` comes after this one.
const WG: u32 = 256u;
const BK: u32 = 16u;
const QA: u32 = TILE_ROWS / 4u;
const QB: u32 = TILE_COLS / 4u;
var<workgroup> slice_a: array<vec4<f32>, 16u * QA>;  // [k][row / 4]
var<workgroup> slice_b: array<vec4<f32>, 16u * QB>;  // [k][column / 4]

// The index of four rows or columns in a slice. If the operand is transposed on its way into the
// slice, they are permuted, so that the stores of adjacent threads use different memory banks.
fn place_a(k: u32, quad: u32) -> u32 {
  return k * QA + (quad ^ select(k / 4u * 2u % QA, 0u, TRANS_A == 1u));
}
fn place_b(k: u32, quad: u32) -> u32 {
  return k * QB + (quad ^ select(k / 4u * 2u % QB, 0u, TRANS_B == 0u));
}

// A write to one component of a vector in workgroup memory may write the whole vector, so a thread
// stages whole vectors. For an operand that is transposed on its way, it loads four rows at one
// inner index. These functions give that index and the rows. Thirty-two adjacent threads read all
// 16 inner indices of eight rows, and eight adjacent threads store to different banks.
fn inner_of(at: u32) -> u32 { return at % 4u * 4u + at / 8u % 4u; }
fn quad_of(at: u32) -> u32 { return at / 32u * 2u + at / 4u % 2u; }

// The loads have no branches, so that they overlap with the arithmetic. What they return beyond the
// inner dimension is replaced by zeros when it is staged.
fn fetch_a(at: u32, row0: u32, k0: u32) -> vec4<f32> {
  if (TRANS_A == 1u) {
    return load_a(k0 + at / QA, row0 + at % QA * 4u);
  }
  return load_column_a(row0 + quad_of(at) * 4u, k0 + inner_of(at));
}
fn fetch_b(at: u32, col0: u32, k0: u32) -> vec4<f32> {
  if (TRANS_B == 0u) {
    return load_b(k0 + at / QB, p.first_col + col0 + at % QB * 4u);
  }
  return load_column_b(col0 + quad_of(at) * 4u, k0 + inner_of(at));
}

fn stage_a(at: u32, k0: u32, x: vec4<f32>) {
  if (TRANS_A == 1u) {
    slice_a[at] = select(vec4<f32>(), x, k0 + at / QA < p.k);
    return;
  }
  slice_a[place_a(inner_of(at), quad_of(at))] = select(vec4<f32>(), x, k0 + inner_of(at) < p.k);
}
fn stage_b(at: u32, k0: u32, x: vec4<f32>) {
  if (TRANS_B == 0u) {
    slice_b[at] = select(vec4<f32>(), x, k0 + at / QB < p.k);
    return;
  }
  slice_b[place_b(inner_of(at), quad_of(at))] = select(vec4<f32>(), x, k0 + inner_of(at) < p.k);
}

// Unrolled by hand, because WGSL cannot ask for it and NVIDIA's driver keeps the loop.
fn multiply_four(k: u32, lane: u32) {
  multiply_at(k, lane);
  multiply_at(k + 1u, lane);
  multiply_at(k + 2u, lane);
  multiply_at(k + 3u, lane);
}

fn run(group: u32, lane: u32) {
  if (group >= p.pieces * p.tiles) {
    return;
  }
  let piece = select(0u, group / p.tiles, SPLIT + BATCHED == 1u);
  if (BATCHED == 1u) { batch = piece; }
  let tile = group - piece * p.tiles;
  let begin = (piece - batch) * p.piece_length;
  let end = select(p.k, min(begin + p.piece_length, p.k), SPLIT == 1u);
  let row0 = tile / p.tiles_n * TILE_ROWS;
  let col0 = tile % p.tiles_n * TILE_COLS;

  // A thread loads two vec4 for a side of 128, and one for 64. For 16, only some threads load one.
  let loads_b = TILE_COLS >= 64u || lane < BK * QB;
  var next_a0 = fetch_a(lane, row0, begin);
  var next_b0 = fetch_b(lane, col0, begin);
  var next_a1 = fetch_a(lane + WG, row0, begin);
  var next_b1 = fetch_b(lane + WG, col0, begin);

  for (var k0 = begin; k0 < end; k0 += BK) {
    workgroupBarrier();
    stage_a(lane, k0, next_a0);
    if (loads_b) { stage_b(lane, k0, next_b0); }
    if (TILE_ROWS == 128u) { stage_a(lane + WG, k0, next_a1); }
    if (TILE_COLS == 128u) { stage_b(lane + WG, k0, next_b1); }
    workgroupBarrier();

    next_a0 = fetch_a(lane, row0, k0 + BK);
    if (loads_b) { next_b0 = fetch_b(lane, col0, k0 + BK); }
    if (TILE_ROWS == 128u) { next_a1 = fetch_a(lane + WG, row0, k0 + BK); }
    if (TILE_COLS == 128u) { next_b1 = fetch_b(lane + WG, col0, k0 + BK); }

    multiply_four(0u, lane);
    multiply_four(4u, lane);
    multiply_four(8u, lane);
    multiply_four(12u, lane);
  }
  store_tile(piece, row0, col0, lane);
}
