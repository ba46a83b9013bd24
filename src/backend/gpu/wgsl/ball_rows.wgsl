// Inner products of rows of the ball, accumulated column by column.
// Rows are scaled by powers of two: points so that κ (p.kappa) lies in [1, 4), and every row so
// that its entries are at most 2^30.
// Constants: OP, WIDE (a holds float32 pairs), GRADIENT (the incoming gradient g is read too),
// TILED (0, or the number of columns for rtc/native/ball_tiles.cuh).

struct Params {
  rows: u32,
  cols: u32,
  groups: u32,
  // If CAN_MEET_ALL, result row i combines row i / a_divisor of a with row i % b_modulus of b.
  a_divisor: u32,
  b_modulus: u32,
  a_stride: u32,
  b_stride: u32,
  v_stride: u32,
  t_stride: u32,
  g_stride: u32,
  wanted: u32,      // one bit for each requested gradient: a, b, v, t
  wide_out: u32,    // write scalars as float64, and rows as float32 pairs
  shift: i32,       // points are scaled by 2^shift
  v_shift: i32,
  number_shift: i32,  // scalar results are scaled by number·2^number_shift
  kappa: f32,
  kappa_low: f32,
  rate: f32,
  rate_low: f32,
  number: f32,
  number_low: f32,
  blocks: u32,  // ball_sum.wgsl: the number of row blocks summed for one row of a
  block_rows: u32,
  first: u32,       // row of a that the first sum belongs to
  zero: u32,  // always 0, but opaque to the compiler's optimiser
  rim: f32,         // √κ|x| of a point after it is clamped to the ball
  rim_low: f32,
  edge: f32,        // largest √κ|x| that is not clamped
  edge_low: f32,
}
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> rows_a: array<u32>;
@group(0) @binding(2) var<storage, read_write> rows_b: array<u32>;
@group(0) @binding(3) var<storage, read_write> rows_v: array<u32>;
@group(0) @binding(4) var<storage, read_write> values_t: array<u32>;

const WANTED_A: u32 = 1u;
const WANTED_B: u32 = 2u;
const WANTED_V: u32 = 4u;
const WANTED_T: u32 = 8u;

const HAS_B: bool = OP == OP_MOBIUS_ADD || OP == OP_LOGMAP || OP == OP_GYRATION ||
                    OP == OP_TRANSPORT || OP == OP_DIST || OP == OP_SQUARED_DIST ||
                    OP == OP_GEODESIC;
const HAS_V: bool = OP == OP_EXPMAP || OP == OP_GYRATION || OP == OP_TRANSPORT ||
                    OP == OP_EGRAD2RGRAD || OP == OP_SGD_STEP || OP == OP_L_FROM_TANGENT;
const HAS_T: bool = OP == OP_MOBIUS_SCALAR || OP == OP_GEODESIC;
const HAS_G: bool = GRADIENT != 0u;
const NEGATES_B: bool = HAS_B && OP != OP_MOBIUS_ADD && OP != OP_GYRATION;
const IMPORTS: bool = OP == OP_IMPORT;
const IS_POINT: bool = OP != OP_EXPMAP0 && OP != OP_L_EXPMAP0 && !IMPORTS;
const ADDS: bool = OP == OP_EXPMAP || OP == OP_GEODESIC || OP == OP_SGD_STEP;
const CLAMPS: bool = ADDS || OP == OP_EXPMAP0 || OP == OP_IMPORT || OP == OP_MOBIUS_ADD ||
                     OP == OP_MOBIUS_SCALAR;
const ONLY_NUMBER: bool = OP == OP_DIST || OP == OP_SQUARED_DIST || OP == OP_CONFORMAL_FACTOR ||
                          L_NUMBER;
// Whether the result's rows begin with a time coordinate.
const TIMED_OUT: bool = OP == OP_TO_LORENTZ || (IS_LORENTZ && !L_NUMBER && OP != OP_L_TO_POINCARE);
// Whether the result is linear in the operand v, and so has the same scale as v.
const LINEAR: bool = OP == OP_GYRATION || OP == OP_TRANSPORT || OP == OP_EGRAD2RGRAD ||
                     OP == OP_L_FROM_TANGENT;
const CAN_MEET_ALL: bool = OP == OP_DIST && !HAS_G && TILED == 0u;
const HAS_LOW_PARTS: bool = WIDE != 0u;
const OFFSET: u32 = select(0u, 1u, TIMED_IN);

const TOPS: u32 = 4u + GRADIENT;
const OF_B: u32 = select(0u, 1u, HAS_B);
const OF_V: u32 = select(0u, 1u, HAS_V);
// Indices of the inner products in Sums, with s = a + b. If there is an operand b, slot VV holds
// ⟨s, v⟩, not |v|².
const AA: u32 = 0u;
const BB: u32 = 1u;
const SS: u32 = 2u;
const VV: u32 = 1u + 2u * OF_B;
const AV: u32 = VV + 1u;
const GA: u32 = VV + 2u * OF_V;
const GS: u32 = GA + 1u;
const GV: u32 = GA + 1u + OF_B;
const SUMS: u32 = GA + GRADIENT * (1u + OF_B + OF_V);
alias Tops = array<u32, TOPS>;  // bits of the largest entries of a, b, v, s = a + b and g
alias Sums = array<Pair, 9>;

// The current row of this thread: the offsets of its operands, and their scales.
var<private> base_a: u32;
var<private> base_b: u32;
var<private> base_v: u32;
var<private> base_g: u32;
var<private> index_t: u32;
var<private> scale_a: f32;
var<private> scale_b: f32;
var<private> scale_v: f32;
var<private> scale_g: f32;
var<private> scale_s: f32;
var<private> power_a: i32;  // binary exponent by which a large row was scaled down
var<private> power_b: i32;
var<private> power_v: i32;
var<private> power_g: i32;
var<private> power_s: i32;
var<private> is_finite_a: bool;
var<private> is_finite_b: bool;
var<private> is_finite_row: bool;
var<private> is_zero_v: bool;

fn to_row(row: u32) {
  base_a = select(row, row / p.a_divisor, CAN_MEET_ALL) * p.a_stride + OFFSET;
  base_b = select(row, row % p.b_modulus, CAN_MEET_ALL) * p.b_stride + OFFSET;
  base_v = row * p.v_stride + OFFSET;
  base_g = row * p.g_stride;
  index_t = row * p.t_stride;
}

// The biased float32 exponent to which entries are scaled down: 2^30 in the ball, and 2^57 on the
// hyperboloid, which is beyond its largest allowed radius.
const MOST_BITS: i32 = select(157, 184, IS_LORENTZ);
fn excess(top: u32, shift: i32) -> i32 { return max(0, i32(top >> 23u) - MOST_BITS + shift); }

fn set_scales(top: Tops) {
  power_a = excess(top[0], p.shift);
  power_b = excess(top[1], p.shift);
  power_v = excess(top[2], p.v_shift);
  scale_a = p_power_of_two(p.shift - power_a);
  scale_b = p_power_of_two(p.shift - power_b);
  scale_v = p_power_of_two(p.v_shift - power_v);
  power_s = clamp(i32(top[3] >> 23u) - 127 + p.shift, -120, MOST_BITS - 127);
  scale_s = p_power_of_two(-power_s);
  is_finite_a = top[0] < 0x7f800000u;
  is_finite_b = top[1] < 0x7f800000u;
  is_finite_row = is_finite_a && is_finite_b && top[2] < 0x7f800000u;
  is_zero_v = top[2] == 0u;
  if (HAS_G) {
    power_g = max(0, i32(top[TOPS - 1u] >> 23u) - 157);
    scale_g = p_power_of_two(-power_g);
    is_finite_row = is_finite_row && top[TOPS - 1u] < 0x7f800000u;
  }
}

// The bits of one column of each operand, or of the result that has that operand's shape.
struct Column {
  a: u32,
  a_low: u32,
  b: u32,
  v: u32,
  g: u32,
}

fn column(j: u32) -> Column {
  var c = Column(rows_a[(1u + WIDE) * (base_a + j)], 0u, 0u, 0u, 0u);
  if (WIDE != 0u) { c.a_low = rows_a[2u * (base_a + j) + 1u]; }
  if (HAS_B) { c.b = rows_b[base_b + j]; }
  if (HAS_V) { c.v = rows_v[base_v + j]; }
  if (HAS_G && !ONLY_NUMBER) { c.g = bits_of_g(j); }
  return c;
}

fn scaled_a(c: Column, scale: f32) -> Pair {
  if (WIDE != 0u) { return scale * Pair(bitcast<f32>(c.a), bitcast<f32>(c.a_low)); }
  return p_of(scale * bitcast<f32>(c.a));
}
fn scaled_b(c: Column, scale: f32) -> f32 {
  return select(scale, -scale, NEGATES_B) * bitcast<f32>(c.b);
}
fn entry_a(c: Column) -> Pair { return scaled_a(c, scale_a); }
fn entry_b(c: Column) -> f32 { return scaled_b(c, scale_b); }
fn entry_v(c: Column) -> f32 { return scale_v * bitcast<f32>(c.v); }
fn entry_g(c: Column) -> f32 { return scale_g * bitcast<f32>(c.g); }

// Returns a + b, rounded to float32 unless a is a pair (WIDE).
fn entry_s(a: Pair, b: f32) -> Pair {
  if (WIDE != 0u) { return p_add_f(a, b); }
  return p_of(a.x + b);
}

// Returns fa·a + fb·b, the sum of two entries after their rows are clamped to the ball.
fn clamped_s(a: Pair, b: f32, fa: Pair, fb: Pair) -> Pair {
  return p_add(p_mul(fa, a), p_mul_f(fb, b));
}

fn accumulate(sum: Pair, a: Pair, b: Pair) -> Pair {
  if (HAS_LOW_PARTS) { return p_add(sum, p_mul(a, b)); }
  return p_add_product(sum, a.x, b.x);
}

fn magnitude(bits: u32) -> u32 { return bits & 0x7fffffffu; }

// Step 1 finds each row's largest entry. This function returns the initial maxima, which include
// the gradient of a scalar result.
fn first_tops() -> Tops {
  var top: Tops;
  if (HAS_G) { top[TOPS - 1u] = magnitude(bitcast<u32>(raw_g_number())); }
  return top;
}

fn tops_with(before: Tops, c: Column) -> Tops {
  var top = before;
  top[0] = max(top[0], magnitude(c.a));
  if (HAS_B) {
    let s = entry_s(scaled_a(c, 1.0), scaled_b(c, 1.0));
    top[1] = max(top[1], magnitude(c.b));
    top[3] = max(top[3], magnitude(bitcast<u32>(s.x)));
  }
  if (HAS_V) { top[2] = max(top[2], magnitude(c.v)); }
  if (HAS_G && !ONLY_NUMBER) { top[TOPS - 1u] = max(top[TOPS - 1u], magnitude(c.g)); }
  return top;
}

// Step 2 adds one column's terms to the inner products.
fn sums_with(before: Sums, c: Column) -> Sums {
  var sum = before;
  let a = entry_a(c);
  let v = p_of(entry_v(c));
  let g = p_of(entry_g(c));
  sum[AA] = accumulate(sum[AA], a, a);
  if (HAS_V) {
    sum[AV] = accumulate(sum[AV], a, v);
    if (!HAS_B) { sum[VV] = accumulate(sum[VV], v, v); }
  }
  if (HAS_G && !ONLY_NUMBER) {
    sum[GA] = accumulate(sum[GA], a, g);
    if (HAS_V) { sum[GV] = accumulate(sum[GV], v, g); }
  }
  if (HAS_B) {
    let b = entry_b(c);
    let s = entry_s(a, b);
    let near_one = select(p_of(scale_s * s.x), scale_s * s, HAS_LOW_PARTS);
    sum[BB] = accumulate(sum[BB], p_of(b), p_of(b));
    sum[SS] = accumulate(sum[SS], near_one, near_one);
    if (HAS_V) { sum[VV] = accumulate(sum[VV], s, v); }
    if (HAS_G && !ONLY_NUMBER) { sum[GS] = accumulate(sum[GS], s, g); }
  }
  return sum;
}

const IMPORT_RADIUS = Pair(1.000100016593933, -1.6593933116482162e-8);

// Returns the factor that clamps a row of squared length n to the ball. It is 1 for a row inside.
fn clamp_factor(n: Pair) -> Pair {
  if (!TIMED_IN && n.x < 0.999999 * (p.edge * p.edge)) { return p_of(1.0); }  // avoids the sqrt
  let root = p_sqrt(n);
  if (TIMED_IN) {
    if (root.x > L_EDGE) { return p_div(p_of(L_MAX), root); }
    return Pair(1.0, 0.0);
  }
  if (p_sub(root, Pair(p.edge, p.edge_low)).x > 0.0) { return p_div(Pair(p.rim, p.rim_low), root); }
  return Pair(1.0, 0.0);
}

// Returns whether a row of squared length n is so far outside that it counts as Euclidean data.
fn is_far(n: Pair) -> bool { return p_sub(p_sqrt(n), IMPORT_RADIUS).x >= 0.0; }

// The inner products of the clamped rows, multiplied by κ.
struct Gram {
  aa: Pair,
  bb: Pair,
  ss: Pair,
  vv: Pair,
  av: Pair,
  sv: Pair,
  ga: Pair,
  gs: Pair,
  gv: Pair,
  length: Pair,
  t: Pair,
  factor_a: Pair,
  factor_b: Pair,
}

// Recomputes |s|², ⟨s, v⟩ and ⟨g, s⟩, where s = a + b, from the coordinates of rows that were
// clamped to the ball.
fn sum_again(gram: Gram) -> Gram {
  var out = gram;
  var ss = Pair(0.0, 0.0);
  var sv = ss;
  var gs = ss;
  for (var j = 0u; j < p.cols; j = j + 1u) {
    let c = column(j);
    let s = clamped_s(entry_a(c), entry_b(c), gram.factor_a, gram.factor_b);
    ss = p_add(ss, p_square(s));
    if (HAS_V) { sv = p_add(sv, p_mul_f(s, entry_v(c))); }
    if (HAS_G && !ONLY_NUMBER) { gs = p_add(gs, p_mul_f(s, entry_g(c))); }
  }
  let kappa = Pair(p.kappa, p.kappa_low);
  out.ss = p_mul(kappa, ss);
  out.sv = p_mul(kappa, sv);
  out.gs = p_mul(kappa, gs);
  out.length = p_sqrt(out.ss);
  return out;
}

fn load_t() -> Pair {
  if (!HAS_T) { return Pair(1.0, 0.0); }
  let bits = values_t[index_t];
  let t = bitcast<f32>(bits);
  if ((bits & 0x7fffffffu) > 0x7f800000u) { is_finite_row = false; }
  return p_of(clamp(t, -3.6028797e16, 3.6028797e16));
}

// Step 3, once per row, turns the finished sums into inner products. The row's scales must be set.
// With IMPORTS, rows far outside are mapped into the ball by the exponential map at the origin.
fn products_of(sum: Sums) -> Gram {
  let kappa = Pair(p.kappa, p.kappa_low);
  let one = Pair(1.0, 0.0);
  var gram: Gram;
  gram.t = load_t();
  gram.factor_a = one;
  gram.factor_b = one;
  gram.aa = p_mul(kappa, sum[AA]);
  if (IS_POINT) { gram.factor_a = clamp_factor(gram.aa); }
  if (IMPORTS) { gram.factor_a = import_scale(gram.aa); }
  if (HAS_B) {
    gram.bb = p_mul(kappa, sum[BB]);
    gram.factor_b = clamp_factor(gram.bb);
    gram.ss = p_mul(kappa, sum[SS]);
    gram.length = p_power_of_two(power_s) * p_sqrt(gram.ss);
    gram.ss = p_power_of_two(power_s) * (p_power_of_two(power_s) * gram.ss);
  }
  if (HAS_V) {
    gram.av = p_mul(kappa, sum[AV]);
    let other = p_mul(kappa, sum[VV]);
    if (HAS_B) { gram.sv = other; } else { gram.vv = other; }
  }
  if (HAS_G && !ONLY_NUMBER) {
    gram.ga = p_mul(kappa, sum[GA]);
    if (HAS_B) { gram.gs = p_mul(kappa, sum[GS]); }
    if (HAS_V) { gram.gv = p_mul(kappa, sum[GV]); }
  }
  if (is_one(gram.factor_a) && is_one(gram.factor_b)) { return gram; }
  gram.aa = p_mul(gram.aa, p_square(gram.factor_a));
  gram.av = p_mul(gram.av, gram.factor_a);
  gram.ga = p_mul(gram.ga, gram.factor_a);
  gram.bb = p_mul(gram.bb, p_square(gram.factor_b));
  if (HAS_B) { return sum_again(gram); }
  return gram;
}
