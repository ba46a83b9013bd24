// Replaces the inner products of all pairs by their distances. Needs distances_pairs.wgsl and
// math_hyperbolic.wgsl.
@group(0) @binding(4) var<storage, read_write> products: array<f32>;

fn run(group: u32, tid: u32) {
  let at = group * WG + tid;
  let across = p.count - p.rows;
  if (at >= p.rows * across) { return; }
  pair_zero = p.zero;
  let i = at / across;
  let j = p.rows + at % across;
  let roots = hide(note(ROOT, i) * note(ROOT, j));
  if (roots == 0.0) {
    products[at] = nan_value();
    return;
  }
  let square = square_from_product(i, j, products[at]);
  var apart = sqrt(square);
  if (square == 0.0) { apart = exact_length(i, j); }
  products[at] = 2.0 * p.unit * st_asinh(apart * roots);
}
