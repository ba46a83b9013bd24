// The gradient with respect to a point p is Σ w·(p − q) over the other points q. A workgroup takes
// one p, and replaces its inner products by the weights w, for a second matrix product. Close pairs
// get the weight 0, and are summed here from their coordinates. Needs distances_pairs.wgsl.
@group(0) @binding(4) var<storage, read_write> products: array<f32>;
@group(0) @binding(5) var<storage, read_write> arriving: array<f32>;
@group(0) @binding(6) var<storage, read_write> gradient: array<f32>;

const CHUNK: u32 = 1024u;  // other points at a time
// The weight of a close pair may overflow, so it is divided by this factor.
const LEVERAGE: f32 = 0x1p40f;
var<workgroup> close_bits: array<atomic<u32>, CHUNK / 32u>;
var<workgroup> close_weights: array<f32, CHUNK>;
var<private> weights: Pair;
var<private> slopes: Pair;
var<private> outward_sum: Pair;

// Adds the pair of row i and of the other set's row `column` to the sums, and returns its weight.
fn weigh(i: u32, column: u32, product: f32, g: f32) -> f32 {
  let j = p.rows + column;
  let roots = note(ROOT, i) * note(ROOT, j);
  if (roots == 0.0) {
    slopes = p_of(nan_value());
    return 0.0;
  }
  let square = square_from_product(i, j, product);
  var apart = sqrt(square);
  if (square == 0.0) { apart = exact_length(i, j); }
  if (apart == 0.0) { return 0.0; }

  // `pull` is the derivative with respect to |p − q|.
  let half_sinh = apart * roots;
  let half_cosh = sqrt(1.0 + half_sinh * half_sinh);
  let pull = 2.0 * g * (roots / half_cosh);

  // The slope is g·tanh(d/2). Near the boundary their sum is magnified, so g enters exactly.
  let is_distant = half_sinh > 1.0;
  let rest = select(half_sinh, -1.0 / (half_cosh + half_sinh), is_distant) / half_cosh;
  slopes = p_add(slopes, two_sum(select(0.0, g, is_distant), g * rest));
  if (square != 0.0) {
    let weight = pull / apart;
    weights = p_add_f(weights, weight);
    return weight;
  }

  // For sizes a, b and directions u, v, p − q = b·(u − v) + (a − b)·u.
  let local = column % CHUNK;
  close_weights[local] = pull * (note(SIZE, j) / (LEVERAGE * apart));
  atomicOr(&close_bits[local / 32u], 1u << (local % 32u));
  outward_sum = p_add_f(outward_sum, pull * (size_difference(i, j) / apart));
  return 0.0;
}

// Returns coordinate k of the sum over the chunk's close pairs.
fn close_sum(i: u32, start: u32, k: u32) -> f32 {
  let own = direction(ray_of(i), k);
  var sum = ZERO;
  for (var word = 0u; word < CHUNK / 32u; word += 1u) {
    for (var bits = atomicLoad(&close_bits[word]); bits != 0u; bits &= bits - 1u) {
      let local = 32u * word + firstTrailingBit(bits);
      let other = direction(ray_of(p.rows + start + local), k);
      sum = p_add_product(sum, close_weights[local], LEVERAGE * difference(own, other));
    }
  }
  return p_settled(sum).x;
}

fn run(i: u32, tid: u32) {
  if (i >= p.rows) { return; }
  pair_zero = p.zero;
  let across = p.count - p.rows;
  for (var k = tid; k < p.dim; k += WG) { gradient[place_of(i, k)] = 0.0; }

  for (var start = 0u; start < across; start += CHUNK) {
    if (tid < CHUNK / 32u) { atomicStore(&close_bits[tid], 0u); }
    workgroupBarrier();
    for (var column = start + tid; column < min(start + CHUNK, across); column += WG) {
      let at = i * across + column;
      products[at] = weigh(i, column, products[at], arriving[at]);
    }
    workgroupBarrier();
    for (var k = tid; k < p.dim; k += WG) { gradient[place_of(i, k)] += close_sum(i, start, k); }
    workgroupBarrier();
  }

  let all_weights = workgroup_total(weights, tid).x;
  let all_slopes = workgroup_total(slopes, tid).x;
  var all_outwards = 0.0;
  if (LORENTZ == 1u) { all_outwards = workgroup_total(outward_sum, tid).x; }
  if (tid != 0u) { return; }
  put_note(WEIGHTS, i, all_weights);
  put_note(SLOPES, i, all_slopes);
  put_note(OUTWARDS, i, all_outwards);
}
