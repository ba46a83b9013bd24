// Row access for the operations in lorentz_plane.wgsl, with LANES threads per row and ROWS = WG /
// LANES rows per workgroup. Rows are scaled by powers of two so that their largest entry is in [1,
// 2). The component of a row r orthogonal to x is computed from the minors r_j x_k - r_k x_j, where
// x_k is x's largest entry. These products are exact, so a multiple of x gives exactly 0.
// Constants: WG, LANES, OP.

struct Params {
  rows: u32,
  cols: u32,  // space columns
  groups: u32,
  // Result row i combines row i / x_divisor of x with row i % other_modulus of the other operand.
  x_divisor: u32,
  other_modulus: u32,
  x_stride: u32,
  other_stride: u32,
  third_stride: u32,
  g_stride: u32,
  wanted: u32,  // gradients: bit k for operand k
  shift: i32,   // √κ = root·2^shift
  root: f32,
  root_low: f32,
  zero: u32,  // always 0, but opaque to the compiler's optimiser
}
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> rows_x: array<u32>;
@group(0) @binding(2) var<storage, read_write> rows_other: array<u32>;  // y, or v where there is no y
@group(0) @binding(3) var<storage, read_write> rows_third: array<u32>;  // v if there is a y, or t

const ONLY_NUMBER: bool = OP == OP_DIST || OP == OP_SQUARED_DIST;
const TWO_POINTS: bool = ONLY_NUMBER || OP == OP_LOGMAP || OP == OP_TRANSPORT || OP == OP_GEODESIC;
const HAS_THIRD: bool = OP == OP_TRANSPORT;
const TIMED_OUT: bool = OP == OP_EXPMAP || OP == OP_EGRAD2RGRAD || (TWO_POINTS && !ONLY_NUMBER);
// Whether the result is linear in the operand v, and so has the same scale as v.
const LINEAR: bool = (!TWO_POINTS && OP != OP_EXPMAP) || OP == OP_TRANSPORT;

const ROWS: u32 = WG / LANES;
const TOPS: u32 = 4u;  // x, the second and third operands, and the incoming gradient
var<workgroup> tops: array<u32, WG * TOPS>;
var<workgroup> pivots: array<u32, WG>;

// Indices of the sums. The first is x·x. Each other row r then has r·x, q·x and q·q', where q is
// the vector of r's minors (see the top of this file), and q' is that of the second row.
const XX: u32 = 0u;
const MORE: u32 = 1u;  // |y|² - |x|²
const OTHER: u32 = select(1u, 2u, TWO_POINTS);
const THIRD_PART: u32 = OTHER + 3u;
const ARRIVING: u32 = THIRD_PART + select(0u, 3u, HAS_THIRD);
const SUMS: u32 = ARRIVING + select(0u, 3u, GRADIENT != 0u && !ONLY_NUMBER);
var<workgroup> sums: array<Pair, WG * SUMS>;

// The current row of this thread: the offsets of its operands, and their scales.
var<private> base_x: u32;
var<private> base_other: u32;
var<private> base_third: u32;
var<private> base_g: u32;
var<private> power: array<i32, TOPS>;
var<private> scale: array<f32, TOPS>;
var<private> pivot: u32;
var<private> pivot_size: f32;  // scaled size of x's largest entry; 1 for a row of zeros
var<private> pivot_sign: f32;
var<private> is_finite_row: bool;

fn to_row(row: u32) {
  base_x = (row / p.x_divisor) * p.x_stride + 1u;
  base_other = (row % p.other_modulus) * p.other_stride + 1u;
  base_third = row * p.third_stride + select(0u, 1u, HAS_THIRD);
  base_g = row * p.g_stride;
}

// Step 1 finds the largest entry of each row.
fn find_tops(tid: u32, valid: bool) {
  var top: array<u32, TOPS>;
  var at = 0u;
  if (valid) {
    for (var j = tid % LANES; j < p.cols; j = j + LANES) {
      let x = rows_x[base_x + j] & 0x7fffffffu;
      if (x > top[0]) {
        top[0] = x;
        at = j;
      }
      top[1] = max(top[1], rows_other[base_other + j] & 0x7fffffffu);
      if (HAS_THIRD) { top[2] = max(top[2], rows_third[base_third + j] & 0x7fffffffu); }
      if (!ONLY_NUMBER) { top[3] = max(top[3], bitcast<u32>(raw_g(j)) & 0x7fffffffu); }
    }
    top[3] = max(top[3], bitcast<u32>(raw_g_time()) & 0x7fffffffu);
    if (OP == OP_EGRAD2RGRAD) {
      top[1] = max(top[1], rows_other[base_other - 1u] & 0x7fffffffu);
    }
  }
  for (var k = 0u; k < TOPS; k = k + 1u) { tops[tid * TOPS + k] = top[k]; }
  pivots[tid] = at;
}

fn scale_row(local: u32) {
  var top: array<u32, TOPS>;
  for (var lane = local * LANES; lane < (local + 1u) * LANES; lane = lane + 1u) {
    if (tops[lane * TOPS] > top[0] || lane == local * LANES) { pivot = pivots[lane]; }
    for (var k = 0u; k < TOPS; k = k + 1u) { top[k] = max(top[k], tops[lane * TOPS + k]); }
  }
  for (var k = 0u; k < TOPS; k = k + 1u) {
    power[k] = select(clamp(i32(top[k] >> 23u) - 127, -126, 126), 0, top[k] == 0u);
    scale[k] = p_power_of_two(-power[k]);
  }
  if (OP == OP_GEODESIC) { top[2] = rows_third[base_third] & 0x7fffffffu; }
  is_finite_row = max(max(top[0], top[1]), max(top[2], top[3])) < 0x7f800000u;
  let x = entry_x(pivot);
  pivot_size = select(abs(x), 1.0, x == 0.0);
  pivot_sign = select(1.0, -1.0, x < 0.0);
}

fn entry_x(j: u32) -> f32 { return scale[0] * bitcast<f32>(rows_x[base_x + j]); }
fn entry_other(j: u32) -> f32 { return scale[1] * bitcast<f32>(rows_other[base_other + j]); }
fn entry_third(j: u32) -> f32 { return scale[2] * bitcast<f32>(rows_third[base_third + j]); }
fn entry_g(j: u32) -> f32 { return scale[3] * raw_g(j); }

fn minor(r: f32, at_pivot: f32, x: f32) -> Pair {
  return p_sub(two_prod(r, pivot_size), two_prod(pivot_sign * at_pivot, x));
}

// Step 2 computes each lane's part of the sums.
fn sum_products(tid: u32, valid: bool) {
  var sum: array<Pair, SUMS>;
  if (valid) {
    let other_at = entry_other(pivot);
    // Bring x and y to a common scale.
    let most = max(power[0], power[1]);
    let of_x = p_power_of_two(power[0] - most);
    let of_y = p_power_of_two(power[1] - most);
    for (var j = tid % LANES; j < p.cols; j = j + LANES) {
      let x = entry_x(j);
      let r = entry_other(j);
      let q = minor(r, other_at, x);
      sum[XX] = p_add(sum[XX], two_prod(x, x));
      sum[OTHER] = p_add(sum[OTHER], two_prod(r, x));
      sum[OTHER + 1u] = p_add(sum[OTHER + 1u], p_mul_f(q, x));
      sum[OTHER + 2u] = p_add(sum[OTHER + 2u], p_square(q));
      if (TWO_POINTS) {
        let apart = two_sum(of_y * r, -(of_x * x));
        sum[MORE] = p_add(sum[MORE], p_mul(apart, two_sum(of_y * r, of_x * x)));
      }
      if (HAS_THIRD) { add_row(&sum, THIRD_PART, entry_third(j), entry_third(pivot), x, q); }
      if (GRADIENT != 0u && !ONLY_NUMBER) {
        add_row(&sum, ARRIVING, entry_g(j), entry_g(pivot), x, q);
      }
    }
  }
  for (var k = 0u; k < SUMS; k = k + 1u) { sums[tid * SUMS + k] = sum[k]; }
}

fn add_row(sum: ptr<function, array<Pair, SUMS>>, first: u32, r: f32, at_pivot: f32, x: f32,
           other: Pair) {
  let q = minor(r, at_pivot, x);
  (*sum)[first] = p_add((*sum)[first], two_prod(r, x));
  (*sum)[first + 1u] = p_add((*sum)[first + 1u], p_mul_f(q, x));
  (*sum)[first + 2u] = p_add((*sum)[first + 2u], p_mul(q, other));
}

// Returns the sum in slot k over the lanes of a row.
fn row_sum(local: u32, k: u32) -> Pair {
  var total = ZERO;
  for (var lane = local * LANES; lane < (local + 1u) * LANES; lane = lane + 1u) {
    total = p_add(total, sums[lane * SUMS + k]);
  }
  return total;
}

// A scaled row, decomposed relative to the point x. It holds the row's component along x, the
// component of its minors along x (`lean`, in multiples of x), and its component orthogonal to x in
// the direction of the second row.
struct Part {
  along: Pair,
  lean: Pair,
  across: Pair,
}

struct Frame {
  length: Pair,  // |x|, scaled; 1 for a row of zeros
  size: Pair,  // the norm of the second row's minors, orthogonal to x
  other: Part,
  third: Part,
  arriving: Part,
}

fn part_of(local: u32, first: u32, f: Frame) -> Part {
  let lean = p_div(row_sum(local, first + 1u), p_square(f.length));
  var across = ZERO;
  if (f.size.x > 0.0) {
    let both = p_sub(row_sum(local, first + 2u), p_mul(lean, row_sum(local, OTHER + 1u)));
    across = p_div(p_div(both, f.size), p_of(pivot_size));
  }
  return Part(p_div(row_sum(local, first), f.length), lean, across);
}

// Step 3, on one thread per row, decomposes the rows relative to x.
fn frame_of(local: u32) -> Frame {
  var f: Frame;
  f.length = p_sqrt(row_sum(local, XX));
  if (!(f.length.x > 0.0)) { f.length = ONE; }
  let lean = p_div(row_sum(local, OTHER + 1u), p_square(f.length));
  f.size = p_sqrt(p_sub(row_sum(local, OTHER + 2u), p_mul(lean, row_sum(local, OTHER + 1u))));
  f.other = part_of(local, OTHER, f);
  if (HAS_THIRD) { f.third = part_of(local, THIRD_PART, f); }
  if (GRADIENT != 0u && !ONLY_NUMBER) { f.arriving = part_of(local, ARRIVING, f); }
  return f;
}

fn root_kappa() -> Pair { return Pair(p.root, p.root_low); }

const MOST_POWER: i32 = 60;  // 2^60 is beyond the largest allowed radius
fn in_range(k: i32) -> i32 { return min(k + p.shift, MOST_POWER); }

// Returns the radius of a point whose entries, scaled by 2^-k, have the norm `length`.
fn point_of(length: Pair, k: i32) -> Radius {
  let s = p_power_of_two(in_range(k)) * p_mul(root_kappa(), length);
  if (s.x > L_EDGE) { return radius_of(p_of(L_MAX), p_div(p_of(L_MAX), s)); }
  return radius_of(s, ONE);
}

fn inputs_of(local: u32, f: Frame) -> Inputs {
  var i: Inputs;
  i.x = point_of(select(f.length, ZERO, row_sum(local, XX).x == 0.0), power[0]);
  i.y = radius_of(ZERO, ONE);
  i.ray = Angle(ONE, ZERO);
  if (TWO_POINTS) {
    let flat = Flat(f.other.along, f.other.across);
    let length = flat_length(flat);
    i.y = point_of(length, power[1]);
    if (length.x > 0.0) {
      let unit = flat_unit(flat, length);
      i.ray = Angle(unit.along, unit.across);
    }
    i.growth = growth_of(i, row_sum(local, MORE));
    if (HAS_THIRD) {
      i.v = flat_scale(root_kappa(), Flat(f.third.along, f.third.across));
    } else {
      let bits = rows_third[base_third];
      i.t = p_of(clamp(bitcast<f32>(bits), -3.6028797e16, 3.6028797e16));
    }
    return i;
  }
  i.v = flat_scale(root_kappa(), Flat(f.other.along, f.other.across));
  if (OP == OP_EXPMAP) {  // 2^100 is beyond the largest allowed radius
    let size = p_power_of_two(min(power[1] + p.shift, 100));
    i.v = Flat(size * i.v.along, size * i.v.across);
  }
  if (OP == OP_EGRAD2RGRAD) {
    i.t = p_mul_f(root_kappa(), scale[1] * bitcast<f32>(rows_other[base_other - 1u]));
  }
  return i;
}

// Returns exp(radius of y) - exp(radius of x), computed from the difference of the rows to avoid
// cancellation.
fn growth_of(i: Inputs, more: Pair) -> Pair {
  let both = p_add(i.x.sinh, i.y.sinh);
  if (!(both.x > 0.0)) { return ZERO; }
  var apart = p_sub(i.y.sinh, i.x.sinh);
  if (i.x.clamp.x == 1.0 && i.y.clamp.x == 1.0) {
    let size = p_power_of_two(in_range(max(power[0], power[1])));
    apart = p_mul(size * p_mul(p_square(root_kappa()), more), p_div(p_of(size), both));
  }
  return p_mul(apart, p_add_f(p_div(both, p_add(i.x.cosh, i.y.cosh)), 1.0));
}

// A result row is a linear combination of x, y, and the minors of the second row, the third row and
// the gradient.
const ENTRIES: u32 = 5u;
const OUTPUTS: u32 = select(1u, 3u, GRADIENT != 0u);
var<workgroup> results: array<Pair, ROWS * OUTPUTS * ENTRIES>;

fn keep(at: u32, f: Frame, i: Inputs, row: Mix, factor: Pair) {
  let v = p_mul(root_kappa(), row.v);
  var on_other = ZERO;
  if (f.size.x > 0.0) {
    let rest = p_add(p_mul(v, f.third.across), p_mul(row.g, f.arriving.across));
    on_other = p_div(p_sub(row.across, rest), f.size);
  }
  let on_third = p_div(v, p_of(pivot_size));
  let on_g = p_div(row.g, p_of(pivot_size));
  let lean = p_add(p_mul(on_other, f.other.lean),
                   p_add(p_mul(on_third, f.third.lean), p_mul(on_g, f.arriving.lean)));
  let size = p_power_of_two(in_range(power[1]));
  results[at] = p_mul(factor, p_sub(p_div(row.along, f.length), lean));
  results[at + 1u] = p_mul(factor, size * p_mul(p_mul(row.y, i.y.clamp), root_kappa()));
  results[at + 2u] = p_mul(factor, on_other);
  results[at + 3u] = p_mul(factor, on_third);
  results[at + 4u] = p_mul(factor, on_g);
}

fn combined(at: u32, j: u32) -> f32 {
  let x = entry_x(j);
  let r = entry_other(j);
  var sum = p_mul_f(results[at], x);
  if (OP == OP_GEODESIC || OP == OP_TRANSPORT) { sum = p_add(sum, p_mul_f(results[at + 1u], r)); }
  sum = p_add(sum, p_mul(results[at + 2u], minor(r, entry_other(pivot), x)));
  if (HAS_THIRD) {
    let q = minor(entry_third(j), entry_third(pivot), x);
    sum = p_add(sum, p_mul(results[at + 3u], q));
  }
  if (GRADIENT != 0u && !ONLY_NUMBER) {
    sum = p_add(sum, p_mul(results[at + 4u], minor(entry_g(j), entry_g(pivot), x)));
  }
  return sum.x;
}

fn finished(value: f32, exponent: i32) -> u32 {
  return select(0x7fc00000u, bitcast<u32>(scale_by_power(value, exponent)), is_finite_row);
}
