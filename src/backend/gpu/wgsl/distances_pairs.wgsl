// The Euclidean distance of two points of the unit ball: from their inner product, or from their
// coordinates if they are close. Needs point_sets.wgsl.

// |p|² + |q|² − 2⟨p, q⟩ may lose two bits by cancellation, and no more.
const LEAST_FRACTION: f32 = 0.25;
// The smallest squared distance to take from a product. It keeps the weights of the gradient well
// within float32's range.
const LEAST_SQUARE: f32 = 1.0e-12;
// Differences are scaled by this factor, so that their squares do not underflow.
const GROWTH: f32 = 0x1p60f;
const SHRINKING: f32 = 0x1p-60f;
// A smaller relative difference of two pairs is their rounding error.
const RESOLUTION: f32 = 0x1p-43f;

// Returns |p − q|², or 0 if the points are too close for their product.
fn square_from_product(i: u32, j: u32, product: f32) -> f32 {
  let both = note(SQUARE, i) + note(SQUARE, j);
  let square = both - 2.0 * product;
  return select(0.0, square, square > max(LEAST_FRACTION * both, LEAST_SQUARE));
}

fn difference(a: Pair, b: Pair) -> f32 {
  let apart = hide(a.x - b.x) + hide(a.y - b.y);
  return select(0.0, apart, abs(apart) > RESOLUTION * max(abs(a.x), abs(b.x)));
}

// Far out on the hyperboloid the sizes are near 1, so the rests have more digits.
fn size_difference(i: u32, j: u32) -> f32 {
  if (LORENTZ == 0u) { return 0.0; }
  if (note(SIZE, i) + note(SIZE, j) < 1.0) {
    return difference(pair_note(SIZE, i), pair_note(SIZE, j));
  }
  return difference(pair_note(REST, j), pair_note(REST, i));
}

// For sizes a, b and directions u, v, |p − q|² = (a − b)² + ab·|u − v|².
fn exact_length(i: u32, j: u32) -> f32 {
  let u = ray_of(i);
  let v = ray_of(j);
  var sum = ZERO;
  for (var k = 0u; k < p.dim; k += 1u) {
    let apart = GROWTH * difference(direction(u, k), direction(v, k));
    sum = p_add_product(sum, apart, apart);
  }
  let sizes = hide(sqrt(note(SIZE, i)) * sqrt(note(SIZE, j)));
  let sideways = sizes * sqrt(p_settled(sum).x);
  let outwards = GROWTH * size_difference(i, j);
  return SHRINKING * sqrt(sideways * sideways + outwards * outwards);
}
