// Cross-entropy with targets t. It sums the terms −t·log softmax and, with GRAD, writes the
// gradient softmax·Σt − t, both divided by the number of rows. This file is appended to the source
// of log_softmax, whose x and out are the prediction and the gradient. The result is NaN if a
// target is not a valid class (with CLASSES) or valid probabilities. The columns of a slot are STEP
// apart.
@group(0) @binding(3) var<storage, read_write> goal: array<f32>;
// The partial sums of the loss: one per row with CLASSES, otherwise one per piece.
@group(0) @binding(4) var<storage, read_write> terms: array<f32>;
// Statistics from an earlier dispatch, for rows that have several pieces:
@group(0) @binding(5) var<storage, read_write> whole: array<Stats>;
@group(0) @binding(6) var<storage, read_write> masses: array<f32>;

// The values that all elements of a row share. `mass` is the sum of the row's targets, or NaN if
// the row's loss is undefined.
struct Common { row: Row, inverse: f32, mass: f32, label: u32, scale: f32 }

fn probability_at(at: Place, col: u32) -> f32 {
  if (col >= at.end) { return 0.0; }
  let t = goal[at.first + col];
  return select(t, nan_value(), t < 0.0);
}

fn probabilities(at: Place, slot: u32) -> vec4<f32> {
  if (CLASSES == 1u || slot >= PER) { return vec4<f32>(); }
  let j = slot_at(at, slot);
  return vec4<f32>(probability_at(at, j), probability_at(at, j + STEP),
                   probability_at(at, j + 2u * STEP), probability_at(at, j + 3u * STEP));
}

fn sum_of(v: vec4<f32>) -> f32 { return (v.x + v.y) + (v.z + v.w); }

fn team_total(value: f32, lid: u32) -> f32 {
  workgroupBarrier();  // every thread has now read the previous sum
  return sum_value(team_sum(vec2<f32>(value, 0.0), lid));
}

fn common_of(at: Place, top: u32, sum: vec2<f32>, own_mass: f32, lid: u32) -> Common {
  var c = Common(row_of(top, sum), 1.0 / sum_value(sum), 1.0, 0u, 1.0 / f32(p.rows));
  var fits = is_finite(c.row.top);
  if (CLASSES == 1u) {
    let k = goal[min(at.row, p.rows - 1u)];
    fits = fits && !is_nan(k) && k >= 0.0 && k < f32(p.cols) && k == floor(k);
    if (fits) { c.label = u32(k); }
  } else {
    if (p.splits > 1u) { c.mass = masses[at.row]; } else { c.mass = team_total(own_mass, lid); }
    fits = fits && !is_nan(c.mass) && abs(c.mass - 1.0) <= 1.0e-4;
  }
  if (!fits) { c.mass = nan_value(); }
  return c;
}

// Returns one term of the loss. It is 0 where the target t is 0, whatever the logarithm is.
fn term_of(bits: u32, t: f32, c: Common) -> f32 {
  if (is_nan(c.mass) || is_nan(t)) { return nan_value(); }
  if (t == 0.0) { return 0.0; }
  return -t * log_share(bits, c.row) * c.scale;
}

// Writes a slot's gradient and returns the sum of its terms. With CLASSES a row has one term.
fn settle(at: Place, slot: u32, v: vec4<u32>, e: vec4<f32>, given: vec4<f32>, c: Common) -> f32 {
  let j = slot_at(at, slot);
  if (slot >= PER || j >= at.end) { return 0.0; }
  let is_label = vec4<u32>(j, j + STEP, j + 2u * STEP, j + 3u * STEP) == vec4<u32>(c.label);
  var t = given;
  if (CLASSES == 1u) { t = select(vec4<f32>(0.0), vec4<f32>(1.0), is_label); }
  if (GRAD == 1u) { store(at, slot, (e * (c.inverse * c.mass) - t) * c.scale); }
  if (CLASSES == 1u && !any(is_label)) { return 0.0; }
  let sum = sum_of(vec4<f32>(term_of(v.x, t.x, c), term_of(v.y, t.y, c), term_of(v.z, t.z, c),
                             term_of(v.w, t.w, c)));
  if (CLASSES == 1u) { terms[at.row] = sum; }
  return sum;
}

fn run(block: u32, lid: u32) {
  if (block >= p.blocks) { return; }
  let at = place_of(block, lid);
  let x0 = load(at, 0u);
  let x1 = load(at, 1u);
  let x2 = load(at, 2u);
  let x3 = load(at, 3u);
  let t0 = probabilities(at, 0u);
  let t1 = probabilities(at, 1u);
  let t2 = probabilities(at, 2u);
  let t3 = probabilities(at, 3u);
  var top = 0u;
  var sum = vec2<f32>(0.0);
  if (p.splits > 1u) {
    let stats = whole[at.row];
    top = stats.top;
    sum = vec2<f32>(stats.high, stats.low);
  } else {
    top = team_max(max(max(top_of(x0), top_of(x1)), max(top_of(x2), top_of(x3))), lid);
  }
  let greatest = bitcast<f32>(bits_of_key(top));
  let e0 = exponentials(x0, greatest, 0u);
  let e1 = exponentials(x1, greatest, 1u);
  let e2 = exponentials(x2, greatest, 2u);
  let e3 = exponentials(x3, greatest, 3u);
  if (p.splits == 1u) {
    let none = vec4<u32>(0u);
    sum = add_terms(add_terms(sum, e0, x0, none, 0u), e1, x1, none, 1u);
    sum = add_terms(add_terms(sum, e2, x2, none, 2u), e3, x3, none, 3u);
    sum = team_sum(sum, lid);
  }
  let c = common_of(at, top, sum, sum_of((t0 + t1) + (t2 + t3)), lid);
  let own = (settle(at, 0u, x0, e0, t0, c) + settle(at, 1u, x1, e1, t1, c)) +
            (settle(at, 2u, x2, e2, t2, c) + settle(at, 3u, x3, e3, t3, c));
  if (CLASSES == 0u) {
    let of_piece = team_total(own, lid);
    if (at.lane == 0u && at.row < p.rows) { terms[at.row * p.splits + at.begin / PIECE] = of_piece; }
  }
}
