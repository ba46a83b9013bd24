// The gradient of Σ t·(distance of a and b) over rows b with respect to a, in pairs: blocks of
// `block_rows` rows for each row of a, in a fixed order. A block's columns lack a multiple of a.
// Constants: those of ball_rows.wgsl. Needs ball_number.wgsl, ball_coefficients.wgsl and
// ball_lanes.wgsl.
// Row b is negated, s = a + b.

@group(0) @binding(5) var<storage, read_write> partial: array<vec2<f32>>;

fn import_scale(aa: Pair) -> Pair { return clamp_factor(aa); }

const ZERO = Pair(0.0, 0.0);
// Behind a block's columns: the multiple of a, the factor that brought a into the ball, and whether
// a row is not finite.
const NUMBERS: u32 = 3u;
const RESULTS: u32 = 5u;
var<workgroup> results: array<Pair, ROWS * RESULTS>;
var<workgroup> powers: array<i32, ROWS>;
var<workgroup> part_sums: array<Pair, WG>;
const ON_S: u32 = 0u;
const ON_A: u32 = 1u;
const FACTOR_A: u32 = 2u;
const FACTOR_B: u32 = 3u;
const ALONG: u32 = 4u;

struct Terms {
  on_s: Pair,
  on_a: Pair,
  along: Pair,  // a factor of s
}

// t/|s| overflows for very close points. So `along`, a power of two, brings s near the length 1.
fn terms_of(gram: Gram, t: Pair) -> Terms {
  if (!(gram.length.x > 0.0)) { return Terms(ZERO, ZERO, ZERO); }
  let open = gap(gram.aa);
  let both = p_sqrt(p_mul(open, gap(gram.bb)));
  let q = p_div(gram.length, both);
  let scale = p_div(p_mul(t, Pair(2.0, 0.0)), p_sqrt(p_add_f(p_square(q), 1.0)));
  let unit = p_power_of_two(127 - i32(bitcast<u32>(gram.length.x) >> 23u));
  return Terms(p_div(scale, p_mul(both, unit * gram.length)), p_div(p_mul(scale, q), open),
               p_of(unit));
}

// Row `row` of those that meet row `outer` of a.
fn to_pair(outer: u32, row: u32) {
  base_a = outer * p.a_stride;
  base_b = row * p.b_stride;
  index_t = outer * p.v_stride + row * p.t_stride;
}

fn finish_products(sum: Sums, local: u32) {
  let gram = products_of(sum);
  let terms = terms_of(gram, p_of(bitcast<f32>(values_t[index_t])));
  let first = local * RESULTS;
  results[first + ON_S] = terms.on_s;
  results[first + ON_A] = terms.on_a;
  results[first + FACTOR_A] = gram.factor_a;
  results[first + FACTOR_B] = gram.factor_b;
  results[first + ALONG] = terms.along;
  powers[local] = power_b;
  if (!is_finite_row) { powers[local] = -1; }
}

// An entry of the row that is summed with `on_s`.
fn entry(local: u32, c: Column) -> Pair {
  let factor_a = results[local * RESULTS + FACTOR_A];
  let factor_b = results[local * RESULTS + FACTOR_B];
  scale_b = p_power_of_two(p.shift - powers[local]);
  let a = entry_a(c);
  let b = entry_b(c);
  if (is_one(factor_a) && is_one(factor_b)) { return p_add_f(a, b); }
  return clamped_s(a, b, factor_a, factor_b);
}

// Threads that short rows leave over share the rows: each adds every `parts`-th, from `part` on.
var<private> parts: u32;
var<private> part: u32;

// Adds the thread's part of rows [start, start + count) to column j.
fn add_column(outer: u32, start: u32, count: u32, j: u32, sum: Pair) -> Pair {
  var total = sum;
  for (var local = part; local < count; local = local + parts) {
    if (powers[local] < 0) { continue; }
    to_pair(outer, start + local);
    let s = results[local * RESULTS + ALONG].x * entry(local, column(j));
    total = p_add(total, p_mul(results[local * RESULTS + ON_S], s));
  }
  return total;
}

// `first`: of all blocks and parts, whose factor is the one that counts.
fn add_number(count: u32, k: u32, first: bool, sum: Pair) -> Pair {
  var total = sum;
  for (var local = part; local < count; local = local + parts) {
    if (powers[local] < 0) {
      if (k == NUMBERS - 1u) { total = p_of(1.0); }
    } else if (k == 0u) {
      total = p_add(total, results[local * RESULTS + ON_A]);
    } else if (k == 1u && first) {
      total = results[local * RESULTS + FACTOR_A];
    }
  }
  return total;
}

fn stored(a: Pair) -> vec2<f32> { return vec2<f32>(a.x, a.y); }
fn loaded(a: vec2<f32>) -> Pair { return Pair(a.x, a.y); }

fn run(group: u32, tid: u32) {
  if (group >= p.groups) { return; }
  pair_zero = p.zero;
  let outer = p.first + group / p.blocks;
  let begin = (group % p.blocks) * p.block_rows;
  let end = min(begin + p.block_rows, p.rows);
  let local = tid / LANES;
  let width = p.cols + NUMBERS;
  parts = clamp(WG / width, 1u, ROWS);
  part = tid / width;
  let columns = select(0u, width, part < parts);
  var sum = ZERO;  // with several parts a thread has one column, and keeps its sum
  for (var start = begin; start < end; start = start + ROWS) {
    let count = min(ROWS, end - start);
    to_pair(outer, start + min(local, count - 1u));  // so every thread has the scale of a
    let products = sum_rows(tid, p.cols);
    if (tid < count) {
      to_pair(outer, start + tid);
      finish_products(products, tid);
    }
    workgroupBarrier();
    for (var j = tid % width; j < columns; j = j + WG) {
      if (parts == 1u) {
        sum = ZERO;
        if (start != begin) { sum = loaded(partial[group * width + j]); }
      }
      if (j < p.cols) {
        sum = add_column(outer, start, count, j, sum);
      } else {
        sum = add_number(count, j - p.cols, begin == 0u && part == 0u, sum);
      }
      if (parts == 1u) { partial[group * width + j] = stored(sum); }
    }
    workgroupBarrier();
  }
  part_sums[tid] = sum;
  workgroupBarrier();
  if (parts == 1u || part != 0u) { return; }
  for (var k = 1u; k < parts; k = k + 1u) { sum = p_add(sum, part_sums[k * width + tid]); }
  partial[group * width + tid] = stored(sum);
}
