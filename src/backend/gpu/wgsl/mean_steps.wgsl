// Advances a group's state after each sweep, and runs the iteration. A thread has every WG-th
// column of each vector. Needs mean_sweep.wgsl.
@group(0) @binding(6) var<storage, read_write> means: array<f32>;
// For a gradient, the gradients of the means. Otherwise it receives each group's status and norm.
@group(0) @binding(7) var<storage, read_write> extra: array<u32>;

const BEGINS: u32 = 1u;
const SWEEPS: u32 = 2u;
const ADVANCES: u32 = 4u;
const NEWTON_STEPS: u32 = 2u;
// The Hessian is a multiple of the identity minus a matrix of smaller trace. So few of its
// eigenvalues stand apart, and conjugate gradients need far fewer products than this limit.
const MOST_PRODUCTS: f32 = 64.0;

fn inner_product(a: u32, b: u32) -> Pair {
  var sum = ZERO;
  for (var j = thread; j < p.cols; j += WG) {
    sum = p_add(sum, p_mul(element(a, j), element(b, j)));
  }
  return workgroup_total(sum, thread);
}

fn clear(to: u32) {
  for (var j = thread; j < p.cols; j += WG) { store(place_in(to, j), ZERO); }
}

// to = f·a
fn assign(to: u32, f: Pair, a: u32) {
  for (var j = thread; j < p.cols; j += WG) { store(place_in(to, j), p_mul(f, element(a, j))); }
}

// to = f·a + g·b
fn combine(to: u32, f: Pair, a: u32, g: Pair, b: u32) {
  for (var j = thread; j < p.cols; j += WG) {
    store(place_in(to, j), p_add(p_mul(f, element(a, j)), p_mul(g, element(b, j))));
  }
}

fn number(which: u32) -> Pair { return element(SUMS, p.cols + which); }

// Clamps MEAN to the ball, and measures it.
fn settle_mean() {
  var square = inner_product(MEAN, MEAN);
  if (p_less(p_square(Pair(p.edge, p.edge_low)), square)) {
    let rim = Pair(p.rim, p.rim_low);
    assign(MEAN, p_div(rim, p_sqrt(square)), MEAN);
    square = p_square(rim);
  }
  now[GAP] = p_sub(ONE, square);
}

// MEAN = exp(RATE·STEP) at BASE, which is m ⊕ y for a multiple y of STEP:
// m + (1 − |m|²)(y + |y|²m)/(1 + 2⟨m, y⟩ + |m|²|y|²).
fn take_step() {
  let mm = inner_product(BASE, BASE);
  let vv = inner_product(STEP, STEP);
  let gap = p_sub(ONE, mm);
  let reach = p_div(now[RATE], gap);
  let k = p_mul(reach, tanh_ratio_value(p_mul(p_mul(reach, vv), reach)));
  let yy = p_mul(p_mul(k, vv), k);
  let my = p_mul(k, inner_product(BASE, STEP));
  let share = p_div(gap, p_add_f(p_add(2.0 * my, p_mul(mm, yy)), 1.0));
  combine(MEAN, p_mul(share, k), STEP, p_mul(share, yy), BASE);
  combine(MEAN, ONE, MEAN, ONE, BASE);
  settle_mean();
  phase = FLOW;
}

fn load_gradient() {
  for (var j = thread; j < p.cols; j += WG) {
    store(place_in(RESIDUAL, j), p_of(bitcast<f32>(extra[member * p.cols + j])));
  }
}

// Divides RESIDUAL by a power of two, so that its squares stay within float32's range.
fn normalise_residual() {
  var sum = 0.0;
  for (var j = thread; j < p.cols; j += WG) {
    sum += abs(element(RESIDUAL, j).x) / f32(2u * p.cols);
  }
  let size = workgroup_total(p_of(sum), thread).x;
  let power = clamp(i32((bitcast<u32>(size) >> 23u) & 0xffu) - 127, -100, 100);
  now[MAGNITUDE] = p_of(p_power_of_two(power));
  assign(RESIDUAL, p_of(p_power_of_two(-power)), RESIDUAL);
  if (!is_finite(size)) { phase = NOT_FINITE; }
}

// The gyromidpoint is u/(1 + √(1 − |u|²)), for u = Σ wλx / Σ w(λ − 1).
fn after_midpoint() {
  let inverse = p_div(ONE, number(FIRST));
  assign(BASE, inverse, SUMS);
  let uu = inner_product(BASE, BASE);
  let root = p_sqrt(p_sub(ONE, uu));
  let halving = p_div(ONE, p_add_f(root, 1.0));
  phase = select(DONE, FLOW, IS_FRECHET);
  if (!IS_GRADIENT) {
    assign(MEAN, halving, BASE);
    settle_mean();
    return;
  }

  // A clamped mean has no derivative along itself.
  load_gradient();
  normalise_residual();
  var along = inner_product(RESIDUAL, BASE);
  let size = p_mul(halving, p_sqrt(uu));
  if (p_less(Pair(p.edge, p.edge_low), size)) {
    let clip = p_div(Pair(p.rim, p.rim_low), size);
    combine(RESIDUAL, clip, RESIDUAL, -p_mul(clip, p_div(along, uu)), BASE);
    along = ZERO;
  }

  // Find the gradients of both sums.
  var bend = ZERO;
  if (root.x > 0.0) { bend = p_div(p_mul(p_square(halving), along), root); }
  combine(DIRECTION, p_mul(halving, inverse), RESIDUAL, p_mul(bend, inverse), BASE);
  now[AT_MEAN] = -inner_product(DIRECTION, BASE);
}

fn norm_of_flow() -> Pair { return p_div(2.0 * p_sqrt(inner_product(SUMS, SUMS)), now[GAP]); }

// Karcher (1977) flow with a safe step (Lou et al. 2020), which is halved while the objective
// rises. Returns whether a step follows.
fn descend() -> bool {
  let objective = p_div(number(SECOND), now[TOTAL]);
  let has_risen = iteration > 0u && p_less(now[CEILING], objective);
  if (holds(has_risen && now[RATE].x > 1.0e-12, thread)) {
    now[RATE] = 0.5 * now[RATE];
    return true;
  }
  now[NORM] = norm_of_flow();
  if (now[NORM].x <= p.tolerance || iteration == p.max_iterations) {
    phase = select(UNCONVERGED, DONE, now[NORM].x <= p.tolerance);
    return false;
  }

  // Near the boundary, the objective has the rounding error of the mean's gap.
  let rounding = 1.0e-11 + 1.0e-13 / now[GAP].x;
  now[CEILING] = p_add_f(objective, rounding * objective.x);
  now[RATE] = p_div(now[TOTAL], number(FIRST));
  assign(BASE, ONE, MEAN);
  assign(STEP, ONE, SUMS);
  iteration += 1u;
  return true;
}

// The mean arrives rounded to float32, which is far off near the boundary, so Newton's steps regain
// it. The last system to solve is the Hessian's with the mean's gradient.
fn begin_solve() {
  let norm = norm_of_flow();
  if (holds(iteration > 0u && !p_less(norm, now[NORM]), thread)) {
    assign(MEAN, ONE, BASE);
    settle_mean();
    iteration = NEWTON_STEPS;
  } else {
    assign(BASE, ONE, MEAN);
    now[NORM] = norm;
    now[BOUND] = p_div(number(FIRST), now[TOTAL]);
    if (norm.x < 1.0e-11) { iteration = NEWTON_STEPS; }
  }

  phase = PRODUCT;
  if (iteration == NEWTON_STEPS) { load_gradient(); } else { assign(RESIDUAL, ONE, SUMS); }
  normalise_residual();
  clear(STEP);
  assign(DIRECTION, ONE, RESIDUAL);
  now[SQUARES] = inner_product(RESIDUAL, RESIDUAL);
  now[GOAL] = select(1.0e-10, 1.0e-18, iteration == NEWTON_STEPS) * now[SQUARES];
  now[PRODUCTS] = ZERO;
}

// One step of conjugate gradients (Hestenes & Stiefel 1952). Returns whether a Newton step follows.
fn continue_solve() -> bool {
  combine(SUMS, now[BOUND], DIRECTION, -ONE, SUMS);
  let curvature = inner_product(DIRECTION, SUMS);
  var rate = ZERO;
  if (curvature.x > 0.0) { rate = p_div(now[SQUARES], curvature); }
  combine(STEP, ONE, STEP, rate, DIRECTION);
  combine(RESIDUAL, ONE, RESIDUAL, -rate, SUMS);
  let before = now[SQUARES];
  now[SQUARES] = inner_product(RESIDUAL, RESIDUAL);
  now[PRODUCTS] = p_add_f(now[PRODUCTS], 1.0);

  if (p_less(now[GOAL], now[SQUARES]) && now[PRODUCTS].x < MOST_PRODUCTS) {
    combine(DIRECTION, ONE, RESIDUAL, p_div(now[SQUARES], before), DIRECTION);
    return false;
  }
  if (iteration == NEWTON_STEPS) {
    assign(DIRECTION, ONE, STEP);
    phase = DONE;
    return false;
  }
  now[RATE] = now[MAGNITUDE];
  iteration += 1u;
  return true;
}

// `swept` is the phase of the last sweep, as a uniform value.
fn advance(swept: u32) {
  // Add up the blocks' sums.
  for (var j = thread; j < p.cols + NUMBERS; j += WG) {
    var sum = ZERO;
    for (var block = 0u; block < p.blocks; block += 1u) {
      sum = p_add(sum, element(BLOCK_SUMS + block, j));
    }
    store(place_in(SUMS, j), sum);
  }
  storageBarrier();
  now[TOTAL] = number(WEIGHT);

  if (holds(!is_finite(now[TOTAL].x), thread)) {
    phase = NOT_FINITE;
  } else if (!IS_FRECHET || (!IS_GRADIENT && swept == MIDPOINT)) {
    after_midpoint();
  } else {
    let share = p_div(ONE, now[TOTAL]);
    combine(SUMS, share, SUMS, p_mul(share, number(ON_MEAN)), MEAN);
    var steps = false;
    if (!IS_GRADIENT) {
      steps = descend();
    } else if (swept == FLOW) {
      begin_solve();
    } else {
      steps = continue_solve();
    }
    if (holds(steps, thread)) { take_step(); }
    if (IS_GRADIENT) { now[AT_MEAN] = inner_product(DIRECTION, MEAN); }
  }
  storageBarrier();
}

fn begin_iteration() {
  clear(MEAN);
  clear(DIRECTION);
  phase = MIDPOINT;
  now[GAP] = ONE;
  if (IS_FRECHET && IS_GRADIENT) {
    for (var j = thread; j < p.cols; j += WG) {
      let given = p_power_of_two(p.shift) * means[member * p.cols + j];
      store(place_in(MEAN, j), p_mul_f(Pair(p.root, p.root_low), given));
    }
    settle_mean();
    phase = FLOW;
  }
  storageBarrier();
}

// The statuses are those of runtime/calls/ball_sums.hpp.
fn store_mean() {
  for (var j = thread; j < p.cols; j += WG) {
    let value = p_power_of_two(-p.shift) * p_div(element(MEAN, j), Pair(p.root, p.root_low)).x;
    means[member * p.cols + j] = select(value, nan_value(), phase == NOT_FINITE);
  }
  if (!IS_FRECHET || thread != 0u) { return; }
  let outcome = select(0u, 0x7f800000u, phase == UNCONVERGED);
  extra[2u * member] = select(outcome, 0x7fc00001u, phase < DONE);
  extra[2u * member + 1u] = select(0u, bitcast<u32>(now[NORM].x), phase != NOT_FINITE);
}

fn run(group: u32, tid: u32) {
  let advances = (p.stages & ADVANCES) != 0u;
  let sharing = select(p.blocks, 1u, advances);
  if (group >= p.groups * sharing) { return; }
  to_group(group / sharing, tid);
  if ((p.stages & BEGINS) != 0u) {
    begin_iteration();
  } else {
    load_scalars();
    if (holds(phase >= DONE, tid)) { return; }
  }

  for (var n = 0u; n < p.rounds; n += 1u) {
    let current = uniform_value(phase, tid);
    if (current >= DONE) { break; }
    if ((p.stages & SWEEPS) != 0u) { sweep(group % sharing); }
    if (advances) { advance(current); }
  }

  if (!advances) { return; }
  if (tid == 0u) { store_scalars(); }
  if (!IS_GRADIENT) { store_mean(); }
}
