// The steps that combine the pieces of a row, one for each STEP. Except in JUDGE, a thread walks
// down one column of one row's pieces.
@group(0) @binding(2) var<storage, read_write> shares: array<f32>;
@group(0) @binding(3) var<storage, read_write> errors: array<f32>;
// The bits of each row's tolerance, which have the order of the numbers.
@group(0) @binding(4) var<storage, read_write> allowed: array<atomic<u32>>;
// The sums of the accepted pieces' squared errors, and the limits for one piece of this round.
@group(0) @binding(5) var<storage, read_write> settled: array<f32>;
@group(0) @binding(6) var<storage, read_write> limits: array<f32>;
@group(0) @binding(7) var<storage, read_write> flags: array<u32>;
@group(0) @binding(8) var<storage, read_write> out: array<f32>;  // JUDGE: reports; ACCEPT: totals

const WIDEN: u32 = 0u;
const LIMIT: u32 = 1u;
const JUDGE: u32 = 2u;
const NO_LIMIT: f32 = 1e30;

fn tolerance_of(row: u32) -> f32 { return bitcast<f32>(atomicLoad(&allowed[row])); }

// Makes a tolerance relative to the largest attribution, if that exceeds the output's change.
fn widen(row: u32, col: u32, lid: u32) {
  var sum = vec2<f32>();
  let end = select(0u, first_piece(row + 1u), col < p.cols);
  for (var n = first_piece(row); n < end; n++) { sum = sum_add(sum, shares[n * p.cols + col]); }
  let largest = group_max(abs(sum_value(sum)), lid);
  if (lid == 0u) { atomicMax(&allowed[row], bitcast<u32>(largest * p.aim)); }
}

// Gives each piece an equal part of the tolerance that is left. No limit applies where all pieces
// together are within the tolerance.
fn limit(row: u32, col: u32) {
  if (col >= p.cols) { return; }
  let tolerance = tolerance_of(row);
  let end = first_piece(row + 1u);
  var sum = 0.0;
  for (var n = first_piece(row); n < end; n++) {
    sum += squared_error(errors[n * p.cols + col], tolerance);
  }
  let at = row * p.cols + col;
  let left = 1.0 - select(settled[at], 0.0, p.is_first != 0u);
  let part = p.part_of_round / f32(max(end - first_piece(row), 1u));
  limits[at] = select(part * max(left, p.least_left), NO_LIMIT, sum <= left);
}

// A workgroup compares one piece's errors with the limits.
fn judge(piece: u32, lid: u32) {
  let row = row_of(piece);
  let tolerance = tolerance_of(row);
  var exceeding = 0.0;
  var worst = 0.0;
  for (var j = lid; j < p.cols; j += WG) {
    let square = squared_error(errors[piece * p.cols + j], tolerance);
    exceeding += select(0.0, 1.0, square > limits[row * p.cols + j]);
    worst = max(worst, square);
  }
  let found = vec2<f32>(group_sum(vec2<f32>(exceeding, 0.0), lid), group_max(worst, lid));
  if (lid == 0u) {
    out[REPORTED * piece + 3u] = found.x;
    out[REPORTED * piece + 4u] = found.y;
  }
}

fn accept(row: u32, col: u32) {
  if (col >= p.cols) { return; }
  let at = row * p.cols + col;
  let tolerance = tolerance_of(row);
  let end = first_piece(row + 1u);
  var of_shares = vec2<f32>(select(out[at], 0.0, p.is_first != 0u), 0.0);
  var of_errors = select(settled[at], 0.0, p.is_first != 0u);
  for (var n = first_piece(row); n < end; n++) {
    if (flags[n] != 0u) {
      of_shares = sum_add(of_shares, shares[n * p.cols + col]);
      of_errors += squared_error(errors[n * p.cols + col], tolerance);
    }
  }
  out[at] = sum_value(of_shares);
  settled[at] = of_errors;
}

fn run(block: u32, lid: u32) {
  if (block >= p.blocks) { return; }
  let tiles = (p.cols + WG - 1u) / WG;
  let row = block / tiles;
  let col = (block % tiles) * WG + lid;
  switch (STEP) {
    case WIDEN: { widen(row, col, lid); }
    case LIMIT: { limit(row, col); }
    case JUDGE: { judge(block, lid); }
    default: { accept(row, col); }
  }
}
