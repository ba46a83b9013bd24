// What the shaders of integrated gradients share. `table` has eight words for each piece, which are
// a QuadraturePiece, and then each row's first piece and the number of pieces.
struct Params {
  rows: u32, cols: u32, pieces: u32, blocks: u32,
  position: u32, step: u32, is_first: u32,
  rounding: f32, aim: f32, part_of_round: f32, least_left: f32, zero: u32,
}
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> table: array<u32>;

const TEAM: u32 = WG;
const REPORTED: u32 = 5u;  // the numbers of a PieceReport

fn row_of(piece: u32) -> u32 { return table[8u * piece]; }
fn number_at(piece: u32, k: u32) -> f32 { return bitcast<f32>(table[8u * piece + 2u + k]); }
fn first_piece(row: u32) -> u32 { return table[8u * p.pieces + row]; }

// Returns the index of the first element of the path's point at which a piece's line begins.
fn line_of(piece: u32) -> u32 { return (table[8u * piece + 1u] * p.rows + row_of(piece)) * p.cols; }

fn squared_error(error: f32, tolerance: f32) -> f32 {
  let relative = error / tolerance;
  return relative * relative;
}
