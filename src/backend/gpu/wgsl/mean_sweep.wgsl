// Adds up the terms of a block of rows, in a fixed order. Needs mean_state.wgsl.

// For each row of a tile: the numbers of a sweep, the coefficient of s = x − m, and the factor.
const ON_ROW: u32 = NUMBERS;
const ROW_FACTOR: u32 = NUMBERS + 1u;
const TERMS: u32 = NUMBERS + 2u;
var<workgroup> terms: array<Pair, TERMS * WG>;
var<workgroup> row_scales: array<f32, WG>;

fn put_term(which: u32, local: u32, value: Pair) { terms[which * WG + local] = value; }

fn put_terms(row: u32, local: u32, inner: Products) {
  let w = select(nan_value(), weights[row], is_finite_point(row));
  let gap = pair_note(REST, row);
  put_term(WEIGHT, local, p_of(w));
  put_term(ROW_FACTOR, local, factor_of(row));
  row_scales[local] = note(SCALE, row);
  if (!IS_FRECHET || phase == MIDPOINT) {
    let weighted = p_div(p_of(2.0 * w), gap);
    put_term(ON_ROW, local, weighted);
    put_term(ON_MEAN, local, ZERO);
    put_term(FIRST, local, p_add_f(weighted, -w));
    put_term(SECOND, local, ZERO);
    return;
  }

  // Both other sums are of multiples of log_m(x). The Hessian's term for a unit vector u along it
  // is ρ coth ρ·I − (ρ coth ρ − 1)·uuᵀ, and the sweep applies the second part.
  let lg = logarithm_of(inner.ss, gap);
  var multiple = p_mul_f(lg.height, w);
  if (IS_GRADIENT && phase == PRODUCT) {
    let bend = p_div(lg.excess, p_square(p_mul(lg.ratio, now[GAP])));
    multiple = p_mul(p_mul(multiple, bend), p_mul(lg.height, slant_of(inner)));
  }
  put_term(ON_ROW, local, p_mul(multiple, now[GAP]));
  put_term(ON_MEAN, local, -p_mul(multiple, inner.ss));
  put_term(FIRST, local, p_mul_f(lg.across, w));
  put_term(SECOND, local, p_mul_f(p_mul(lg.sinh_squared, p_square(lg.ratio)), 4.0 * w));
}

fn term_of(row: u32, local: u32, j: u32) -> Pair {
  if (j >= p.cols) { return terms[(j - p.cols) * WG + local]; }
  let s = from_mean(row, j, terms[ROW_FACTOR * WG + local], row_scales[local]);
  return p_mul(terms[ON_ROW * WG + local], s);
}

// Adds a tile of rows to the block's sums. If rows are short, several threads share a column.
fn add_tile(block: u32, start: u32, count: u32) {
  let width = p.cols + NUMBERS;
  let span = min(width, WG);
  let parts = WG / span;
  let part = thread / span;
  for (var first = 0u; first < width; first += WG) {
    let j = first + thread % span;
    let rows = select(0u, count, part < parts && j < width);
    var sum = ZERO;
    for (var local = part; local < rows; local += parts) {
      sum = p_add(sum, term_of(start + local, local, j));
    }
    sum = team_total(sum, thread, parts, span);
    if (part == 0u && j < width) {
      store(place_in(BLOCK_SUMS + block, j), p_add(sum, element(BLOCK_SUMS + block, j)));
    }
  }
}

fn sweep(block: u32) {
  for (var j = thread; j < p.cols + NUMBERS; j += WG) {
    store(place_in(BLOCK_SUMS + block, j), ZERO);
  }
  let rows = rows_of_block(block);
  let local = thread / p.lanes;
  for (var start = rows.begin; start < rows.end; start += WG / p.lanes) {
    let count = min(WG / p.lanes, rows.end - start);
    let row = start + min(local, count - 1u);
    var inner = Products(ZERO, ZERO);
    if (IS_FRECHET) {
      inner = products_of(row, select(0u, p.cols, local < count && phase != MIDPOINT));
    }
    if (thread % p.lanes == 0u && local < count) { put_terms(row, local, inner); }
    workgroupBarrier();
    add_tile(block, start, count);
  }
}
