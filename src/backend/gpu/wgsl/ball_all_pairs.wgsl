// Distances of all pairs. A workgroup takes ROWS rows of a and ROWS rows of b, computes their norms
// once, and streams their columns through workgroup memory. A thread has one row of b and OWN_ROWS
// rows of a. p.a_divisor is the number of rows of b. Needs ball_lanes.wgsl and ball_forward.wgsl.

const OWN_ROWS: u32 = ROWS / LANES;
const CHUNK: u32 = 16u;  // columns in workgroup memory at once
const PITCH: u32 = CHUNK + 1u;  // odd, so that rows lie in different banks
// Coordinate differences within the ball are at most 2, so their squares fit float32 even after
// scaling by this factor.
const GROWTH: f32 = 0x1p60f;
const SHRINKING: f32 = 0x1p-60f;

struct Point {
  squares: Pair,  // squared norm after the projection into the ball, κ included
  factor: Pair,   // projects the point into the ball
  scale: f32,
  is_finite: u32,
}
// The workgroup's points of a, followed by its points of b.
var<workgroup> points: array<Point, 2u * ROWS>;
var<workgroup> entries: array<vec2<f32>, 2u * ROWS * PITCH>;

var<private> first_a: u32;
var<private> first_b: u32;
var<private> count_a: u32;

// Points this thread at row `local` of both tiles. Indices past the end are clamped to the last
// row.
fn to_rows(local: u32) {
  base_a = min(first_a + local, count_a - 1u) * p.cols;
  base_b = min(first_b + local, p.a_divisor - 1u) * p.cols;
}

fn point_of(sum: Pair, scale: f32, is_finite: bool) -> Point {
  let squares = p_mul(Pair(p.kappa, p.kappa_low), sum);
  let factor = clamp_factor(squares);
  return Point(p_mul(squares, p_square(factor)), factor, scale, select(0u, 1u, is_finite));
}

fn keep_entry(point: u32, j: u32, bits: u32) {
  let inside = p_mul_f(GROWTH * points[point].factor, points[point].scale * bitcast<f32>(bits));
  entries[point * PITCH + j] = vec2<f32>(inside.x, inside.y);
}

fn store_distance(local_a: u32, local_b: u32, grown_squares: Pair) {
  if (first_a + local_a >= count_a || first_b + local_b >= p.a_divisor) { return; }
  let a = points[local_a];
  let b = points[ROWS + local_b];
  let squares = p_mul(Pair(p.kappa, p.kappa_low), p_settled(grown_squares));
  var pair: Products;
  pair.aa = a.squares;
  pair.bb = b.squares;
  pair.length = SHRINKING * p_sqrt(squares);
  is_finite_row = (a.is_finite & b.is_finite) != 0u;
  store_number((first_a + local_a) * p.a_divisor + first_b + local_b, dist(pair));
}

fn run(group: u32, tid: u32) {
  if (group >= p.groups) { return; }
  pair_zero = p.zero;
  let across = (p.a_divisor + ROWS - 1u) / ROWS;
  first_a = group / across * ROWS;
  first_b = group % across * ROWS;
  count_a = p.rows / p.a_divisor;
  to_rows(tid / LANES);
  let sum = sum_rows(tid, p.cols);
  if (tid < ROWS) {
    points[tid] = point_of(sum[AA], scale_a, is_finite_a);
    points[ROWS + tid] = point_of(sum[BB], scale_b, is_finite_b);
  }
  let own_a = tid / ROWS * OWN_ROWS;
  let own_b = tid % ROWS;
  var squares: array<Pair, OWN_ROWS>;
  for (var start = 0u; start < p.cols; start += CHUNK) {
    let count = min(CHUNK, p.cols - start);
    workgroupBarrier();
    for (var j = tid % LANES; j < count; j += LANES) {
      let c = column(start + j);
      keep_entry(tid / LANES, j, c.a);
      keep_entry(ROWS + tid / LANES, j, c.b);
    }
    workgroupBarrier();
    for (var j = 0u; j < count; j += 1u) {
      let b = entries[(ROWS + own_b) * PITCH + j];
      for (var k = 0u; k < OWN_ROWS; k += 1u) {
        let a = entries[(own_a + k) * PITCH + j];
        let apart = hide(a.x - b.x) + hide(a.y - b.y);
        squares[k] = p_add_product(squares[k], apart, apart);
      }
    }
  }
  for (var k = 0u; k < OWN_ROWS; k += 1u) { store_distance(own_a + k, own_b, squares[k]); }
}
