// The state of an iteration over the weighted points of a group, in the unit ball. A sweep adds up
// terms of all rows (mean_sweep.wgsl), and one workgroup then advances the state (mean_steps.wgsl).
// Constant: TASK. Needs pair_teams.wgsl, point_notes.wgsl and uniform_value.wgsl.
struct Params {
  count: u32,  // rows of all groups
  cols: u32,
  is_grouped: u32,  // whether `offsets` has the groups' first rows; otherwise there is one group
  first_group: u32,
  groups: u32,  // that `state` has room for
  stride: u32,  // between their states
  blocks: u32,  // workgroups that share a sweep
  lanes: u32,   // threads that share a row
  stages: u32,  // one bit for each of BEGINS, SWEEPS and ADVANCES
  rounds: u32,
  max_iterations: u32,
  tolerance: f32,
  shift: i32,  // √κ = root·2^shift
  root: f32,
  root_low: f32,
  rim: f32,
  rim_low: f32,
  edge: f32,
  edge_low: f32,
  zero: u32,
}
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(3) var<storage, read_write> weights: array<f32>;
@group(0) @binding(4) var<storage, read_write> offsets: array<u32>;
@group(0) @binding(5) var<storage, read_write> state: array<vec2<f32>>;

const IS_FRECHET: bool = (TASK & 1u) != 0u;  // otherwise the gyromidpoint
const IS_GRADIENT: bool = (TASK & 2u) != 0u;

// The phases. Each of the first three names what the next sweep adds up.
const MIDPOINT: u32 = 0u;  // Σ wλx
const FLOW: u32 = 1u;      // Σ w log_m(x)
const PRODUCT: u32 = 2u;   // the Hessian times DIRECTION
const DONE: u32 = 3u;
const UNCONVERGED: u32 = 4u;
const NOT_FINITE: u32 = 5u;

// A group's state begins with these scalars.
const COUNTERS: u32 = 0u;    // the phase and the iteration
const GAP: u32 = 1u;         // 1 − |MEAN|²
const TOTAL: u32 = 2u;       // Σ w
const BOUND: u32 = 3u;       // the mean of ρ coth ρ at BASE, for distances ρ
const NORM: u32 = 4u;        // the Riemannian norm of the flow at BASE
const CEILING: u32 = 5u;     // the largest objective that a step may have
const RATE: u32 = 6u;        // the factor of the step
const SQUARES: u32 = 7u;     // |RESIDUAL|²
const GOAL: u32 = 8u;        // for SQUARES
const PRODUCTS: u32 = 9u;    // the number of products in this solve
const MAGNITUDE: u32 = 10u;  // the power of two by which the right-hand side was divided
const AT_MEAN: u32 = 11u;    // ⟨DIRECTION, MEAN⟩; for the gyromidpoint the gradient of Σ w(λ − 1)
const SCALARS: u32 = 12u;

// These vectors follow. Each has the columns and then the numbers of a sweep.
const MEAN: u32 = 0u;  // where the next sweep measures
const BASE: u32 = 1u;  // the last accepted point
const STEP: u32 = 2u;  // a tangent vector there
const RESIDUAL: u32 = 3u;
const DIRECTION: u32 = 4u;
const SUMS: u32 = 5u;
const BLOCK_SUMS: u32 = 6u;  // one vector for each block

// The numbers of a sweep.
const ON_MEAN: u32 = 0u;  // the multiple of MEAN that the columns lack
const WEIGHT: u32 = 1u;   // NaN if a row is not finite
const FIRST: u32 = 2u;    // Σ w(λ − 1), or Σ w ρ coth ρ
const SECOND: u32 = 3u;   // Σ w ρ²
const NUMBERS: u32 = 4u;

// Apart from `thread`, all threads of a workgroup have the same values.
var<private> thread: u32;
var<private> member: u32;  // the group's number among all groups
var<private> origin: u32;  // of the group's state
var<private> phase: u32;
var<private> iteration: u32;
var<private> now: array<Pair, SCALARS>;

fn loaded(at: u32) -> Pair {
  let halves = state[origin + at];
  return Pair(halves.x, halves.y);
}
fn store(at: u32, value: Pair) { state[origin + at] = vec2<f32>(value.x, value.y); }

fn place_in(vector: u32, j: u32) -> u32 { return SCALARS + vector * (p.cols + NUMBERS) + j; }
fn element(vector: u32, j: u32) -> Pair { return loaded(place_in(vector, j)); }

fn to_group(local: u32, tid: u32) {
  pair_zero = p.zero;
  thread = tid;
  member = p.first_group + local;
  origin = local * p.stride;
}

fn load_scalars() {
  let counters = state[origin + COUNTERS];
  phase = u32(counters.x);
  iteration = u32(counters.y);
  for (var k = 1u; k < SCALARS; k += 1u) { now[k] = loaded(k); }
}

fn store_scalars() {
  state[origin + COUNTERS] = vec2<f32>(f32(phase), f32(iteration));
  for (var k = 1u; k < SCALARS; k += 1u) { store(k, now[k]); }
}

struct Rows {
  begin: u32,
  end: u32,
}

// All threads must call it.
fn rows_of_block(block: u32) -> Rows {
  var whole = Rows(0u, p.count);
  if (p.is_grouped != 0u) {
    whole.begin = uniform_value(offsets[member], thread);
    whole.end = uniform_value(offsets[member + 1u], thread);
  }
  let size = (whole.end - whole.begin + p.blocks - 1u) / p.blocks;
  let begin = whole.begin + block * size;
  return Rows(begin, min(begin + size, whole.end));
}

// A row's coordinates in the unit ball are factor·scale times its entries.
fn factor_of(row: u32) -> Pair { return p_mul(Pair(p.root, p.root_low), pair_note(FACTOR, row)); }

// Coordinate j of s = x − m.
fn from_mean(row: u32, j: u32, factor: Pair, scale: f32) -> Pair {
  return p_sub(p_mul_f(factor, scale * points[row * p.cols + j]), element(MEAN, j));
}

struct Products {
  ss: Pair,
  sv: Pair,  // v is DIRECTION
}

// All threads must call it. Those that share a row read its first `cols` columns.
fn products_of(row: u32, cols: u32) -> Products {
  let factor = factor_of(row);
  let scale = note(SCALE, row);
  var ss = ZERO;
  var sv = ZERO;
  for (var j = thread % p.lanes; j < cols; j += p.lanes) {
    let s = from_mean(row, j, factor, scale);
    ss = p_add(ss, p_square(s));
    if (IS_GRADIENT) { sv = p_add(sv, p_mul(s, element(DIRECTION, j))); }
  }
  if (IS_GRADIENT) { sv = team_total(sv, thread, p.lanes, 1u); }
  return Products(team_total(ss, thread, p.lanes, 1u), sv);
}

// log_m(x) = height·((1 − |m|²)·s − |s|²·m), and ρ is the distance of m and x.
struct Logarithm {
  height: Pair,
  sinh_squared: Pair,  // of ρ/2
  ratio: Pair,         // (ρ/2)/sinh(ρ/2)
  across: Pair,        // ρ coth ρ
  excess: Pair,        // (ρ coth ρ − 1)/sinh²(ρ/2)
}

fn logarithm_of(ss: Pair, gap: Pair) -> Logarithm {
  let square = p_div(ss, p_mul(now[GAP], gap));
  let ratio = asinh_ratio_value(square);
  let shrunk = p_div(ratio, p_sqrt(p_add_f(square, 1.0)));
  let across = p_mul(shrunk, p_add_f(2.0 * square, 1.0));
  var excess = p_add_f(4.0 * THIRD, -0.8 * square.x);
  if (IS_GRADIENT && square.x > 1.0e-4) { excess = p_div(p_add_f(across, -1.0), square); }
  return Logarithm(p_div(shrunk, gap), square, ratio, across, excess);
}

// Returns ⟨log_m(x), DIRECTION⟩/height.
fn slant_of(inner: Products) -> Pair {
  return p_sub(p_mul(now[GAP], inner.sv), p_mul(inner.ss, now[AT_MEAN]));
}
