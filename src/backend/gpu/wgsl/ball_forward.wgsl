// Row-wise operations of the ball. Constants: those of ball_rows.wgsl. Needs ball_number.wgsl,
// ball_coefficients.wgsl and ball_rows.wgsl.

@group(0) @binding(5) var<storage, read_write> out: array<u32>;

fn import_scale(aa: Pair) -> Pair {
  if (!is_far(aa)) { return clamp_factor(aa); }
  let f = tanh_ratio_value(aa);
  return p_mul(f, clamp_factor(p_mul(aa, p_square(f))));
}

// |x·a + y·s + z·v|².
fn squares_of(gram: Gram, x: Pair, y: Pair, z: Pair) -> Pair {
  var sum = p_mul(p_square(x), gram.aa);
  if (HAS_B) {
    let twice_as = p_sub(p_add(gram.aa, gram.ss), gram.bb);
    sum = p_add(sum, p_add(p_mul(p_mul(x, y), twice_as), p_mul(p_square(y), gram.ss)));
  }
  if (HAS_V) {
    let cross = 2.0 * p_mul(p_mul(x, z), gram.av);
    sum = p_add(sum, p_add(cross, p_mul(p_square(z), gram.vv)));
  }
  return sum;
}

// An entry of x·a + y·s + z·v; x counts for the row before it was brought inside.
fn combined(gram_a: Pair, gram_b: Pair, x: Pair, y: Pair, z: Pair, c: Column) -> Pair {
  let a = entry_a(c);
  var sum = p_mul_f(x, a.x);
  if (WIDE != 0u) { sum = p_mul(x, a); }
  if (HAS_B) {
    let b = entry_b(c);
    var s = two_sum(a.x, b);
    if (WIDE != 0u) { s = p_add_f(a, b); }
    if (!is_one(gram_a) || !is_one(gram_b)) { s = clamped_s(a, b, gram_a, gram_b); }
    sum = p_add(sum, p_mul(y, s));
  }
  if (HAS_V) { sum = p_add(sum, p_mul_f(z, entry_v(c))); }
  return sum;
}

// The same from the coordinates, where the products cancel.
fn squares_again(gram: Gram, x: Pair, y: Pair, z: Pair) -> Pair {
  let on_a = p_mul(x, gram.factor_a);
  var sum = Pair(0.0, 0.0);
  for (var j = 0u; j < p.cols; j = j + 1u) {
    sum = p_add(sum, p_square(combined(gram.factor_a, gram.factor_b, on_a, y, z, column(j))));
  }
  return p_mul(Pair(p.kappa, p.kappa_low), sum);
}

// a ⊕ (what the stage gave).
fn add_to_a(gram: Gram, r: Combination) -> Combination {
  let grown = p_add_f(r.a, 1.0);
  let ww = squares_of(gram, r.a, r.s, r.v);
  var ss = squares_of(gram, grown, r.s, r.v);
  if (ss.x < 1e-3 * (gram.aa.x + ww.x)) { ss = squares_again(gram, grown, r.s, r.v); }
  let m = mobius_sum(gram.aa, ww, ss);
  return Combination(p_add(m.a, p_mul(m.s, grown)), p_mul(m.s, r.s), p_mul(m.s, r.v), m.number);
}

fn evaluate(gram: Gram) -> Combination {
  let rate = Pair(p.rate, p.rate_low);
  var vv = gram.vv;
  if (OP == OP_SGD_STEP) { vv = p_mul(p_square(rate), vv); }
  var r = stage(Products(gram.aa, gram.bb, gram.ss, vv, gram.av, gram.sv, gram.t, gram.length),
                false);
  if (OP == OP_SGD_STEP) { r.v = p_mul(rate, r.v); }
  if (CLAMPS && OP != OP_IMPORT) {
    var norm = r.number;
    if (ADDS) {
      r = add_to_a(gram, r);
      norm = r.number;
    } else if (OP != OP_MOBIUS_ADD) {
      norm = p_mul(p_square(r.a), gram.aa);
    }
    let q = clamp_factor(norm);
    if (!is_one(q)) { r = Combination(p_mul(q, r.a), p_mul(q, r.s), p_mul(q, r.v), norm); }
  }
  if (L_POINT && r.number.x > L_EDGE) {
    let q = p_div(p_of(L_MAX), r.number);
    r = Combination(p_mul(q, r.a), p_mul(q, r.s), p_mul(q, r.v), p_of(L_MAX));
  }
  r.a = p_mul(r.a, gram.factor_a);
  return r;
}

const NAN_BITS: u32 = 0x7fc00000u;
const KIND_COMBINED: u32 = 0u;
const KIND_UNCHANGED: u32 = 1u;
const KIND_NAN: u32 = 2u;

// What a row's entries are made from.
struct Finished {
  a: Pair,
  s: Pair,
  v: Pair,
  factor_a: Pair,
  factor_b: Pair,
  kind: u32,
}

fn store_number(row: u32, number: Pair) {
  let value = p_mul(Pair(p.number, p.number_low), number);
  let power = p.number_shift + select(0, power_v, LINEAR);
  let hi = scale_by_power(value.x, power);
  if (p.wide_out != 0u) {
    var bits = f64_bits(hi, scale_by_power(value.y, power));
    if (!is_finite_row) { bits = vec2<u32>(0u, 0x7ff80000u); }
    out[2u * row] = bits.x;
    out[2u * row + 1u] = bits.y;
    return;
  }
  let at = select(row, row * (p.cols + 1u), TIMED_OUT);
  out[at] = select(NAN_BITS, bitcast<u32>(hi), is_finite_row);
}

fn finish_products(sum: Sums, row: u32) -> Finished {
  let gram = products_of(sum);
  let r = evaluate(gram);
  if (ONLY_NUMBER || TIMED_OUT) { store_number(row, r.number); }
  let still = OP == OP_PROJECT || OP == OP_IMPORT || OP == OP_L_PROJECT ||
              (ADDS && HAS_V && is_zero_v);
  var kind = select(KIND_COMBINED, KIND_UNCHANGED, still && is_one(gram.factor_a));
  if (!is_finite_row) { kind = KIND_NAN; }
  return Finished(r.a, r.s, r.v, gram.factor_a, gram.factor_b, kind);
}

// The result's entry, in the place of a.
fn result_of(done: Finished, c: Column) -> Column {
  let value = combined(done.factor_a, done.factor_b, done.a, done.s, done.v, c);
  let power = select(-p.shift, power_v - p.v_shift, LINEAR);
  let is_combined = done.kind == KIND_COMBINED;
  let plain = select(c.a, NAN_BITS, done.kind == KIND_NAN);
  var result: Column;
  result.a = select(plain, bitcast<u32>(scale_by_power(value.x, power)), is_combined);
  if (p.wide_out != 0u && is_combined) { result.a_low = bitcast<u32>(scale_by_power(value.y, power)); }
  return result;
}

fn store_column(row: u32, j: u32, result: Column) {
  var at = row * p.cols + j;
  if (TIMED_OUT) { at = row * (p.cols + 1u) + j + 1u; }
  if (p.wide_out != 0u) {
    at = 2u * at;
    out[at + 1u] = result.a_low;
  }
  out[at] = result.a;
}

const STORES_ROWS: bool = !ONLY_NUMBER;
