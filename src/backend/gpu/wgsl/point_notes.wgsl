// What is computed once for each row x of a set of points. The row stands for the point
// size·direction of the unit ball, with direction = factor·scale·x. On the hyperboloid the
// direction is a unit vector, and on the ball the size is the same for all rows. `notes` has p.count
// numbers for each field, and a pair takes two fields. Needs pair.wgsl.
@group(0) @binding(1) var<storage, read_write> points: array<f32>;
@group(0) @binding(2) var<storage, read_write> notes: array<f32>;

const SCALE: u32 = 0u;   // a power of two
const FACTOR: u32 = 1u;  // a pair
const REST: u32 = 3u;    // a pair: 1 − |point|² on the ball, 1 − size on the hyperboloid
const ROOT: u32 = 5u;    // 1/√(1 − |point|²), or 0 if the row is not finite
// Let g and h be the gradients with respect to the point and to −log(1 − |point|²). The gradient
// with respect to √κ·x is then across·g + (bend·⟨g, direction⟩ + stretch·h)·direction.
const ACROSS: u32 = 6u;
const BEND: u32 = 7u;
const STRETCH: u32 = 8u;
const RADIAL: u32 = 9u;  // on the hyperboloid across + bend, which is far smaller than either
const SIZE: u32 = 10u;   // a pair
// The kernels of distances fill the remaining fields.
const SQUARE: u32 = 12u;   // |point − centre|²
const WEIGHTS: u32 = 13u;  // the sum of the row's weights in the second product
const SLOPES: u32 = 14u;   // h
const OUTWARDS: u32 = 15u;  // a multiple of the direction that g lacks

fn note(field: u32, row: u32) -> f32 { return notes[field * p.count + row]; }
fn pair_note(field: u32, row: u32) -> Pair { return Pair(note(field, row), note(field + 1u, row)); }
fn is_finite_point(row: u32) -> bool { return note(ROOT, row) != 0.0; }
