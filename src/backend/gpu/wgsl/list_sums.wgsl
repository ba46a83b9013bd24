// The sums that a step needs of one tensor. Each workgroup writes one `Sums`. Needs bits.wgsl and
// sums.wgsl.
const OF_ELEMENTS: u32 = 0u;  // every element counts as a row
const OF_ROWS: u32 = 1u;      // with the weights of the rows that are not zero
const OF_PARTS: u32 = 2u;     // adds up the results of `rows` workgroups, from `first_in` on

struct Params {
  kind: u32, rows: u32, cols: u32, lanes: u32, groups: u32, first_in: u32, first_out: u32, zero: u32,
}
// As `ListedSums` of the host, which does not read `is_bad`.
struct Sums {
  squares: vec2<f32>, weight_squares: vec2<f32>, rows: u32, is_bad: u32, first: u32, unused: u32,
}
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> values: array<u32>;
@group(0) @binding(2) var<storage, read_write> weights: array<u32>;
@group(0) @binding(3) var<storage, read_write> parts: array<Sums>;
@group(0) @binding(4) var<storage, read_write> results: array<Sums>;

var<private> own: Sums;
var<workgroup> of_threads: array<Sums, WG>;
// The last round in which a team's row had an element that is not zero. Odd and even rounds have
// separate entries, so that a round needs one barrier.
var<workgroup> marks: array<atomic<u32>, 2u * WG>;

fn joined(a: Sums, b: Sums) -> Sums {
  return Sums(sum_join(a.squares, b.squares), sum_join(a.weight_squares, b.weight_squares),
              a.rows + b.rows, a.is_bad | b.is_bad, 0u, 0u);
}

// Elements from 2⁴⁷ on count as bad too, so that no sum of 2³² squares overflows.
fn square_of(bits: u32) -> f32 {
  own.is_bad |= u32((bits & 0x7fffffffu) >= 0x57000000u);
  return hidden(bitcast<f32>(bits) * bitcast<f32>(bits));
}

fn add_elements(group: u32, tid: u32) {
  let count = p.rows * p.cols;
  for (var begin = group * WG * 4u; begin < count; begin += p.groups * WG * 4u) {
    for (var k = 0u; k < 4u; k++) {
      let i = begin + k * WG + tid;
      var bits = 0u;
      if (i < count) { bits = values[i]; }
      own.squares = sum_add(own.squares, square_of(bits));
      own.rows += u32((bits << 1u) != 0u);
    }
  }
}

// A team of `lanes` threads takes a row in each round.
fn add_rows(group: u32, tid: u32) {
  let teams = WG / p.lanes;
  atomicStore(&marks[tid], 0u);
  atomicStore(&marks[WG + tid], 0u);
  workgroupBarrier();
  var turn = 0u;
  for (var begin = group * teams; begin < p.rows; begin += p.groups * teams) {
    turn += 1u;
    let row = begin + tid / p.lanes;
    let mark = (turn % 2u) * WG + tid / p.lanes;
    var sizes = vec2<f32>(0.0, 0.0);
    var seen = 0u;
    for (var j = select(p.cols, tid % p.lanes, row < p.rows); j < p.cols; j += p.lanes) {
      let bits = values[row * p.cols + j];
      own.squares = sum_add(own.squares, square_of(bits));
      sizes = sum_add(sizes, square_of(weights[row * p.cols + j]));
      seen |= bits << 1u;
    }
    if (seen != 0u) { atomicMax(&marks[mark], turn); }
    workgroupBarrier();
    if (atomicLoad(&marks[mark]) == turn) {
      own.weight_squares = sum_join(own.weight_squares, sizes);
      own.rows += u32(tid % p.lanes == 0u);
    }
  }
}

fn run(group: u32, tid: u32) {
  if (group >= p.groups) { return; }
  if (p.kind == OF_ELEMENTS) {
    add_elements(group, tid);
  } else if (p.kind == OF_ROWS) {
    add_rows(group, tid);
  } else {
    for (var i = tid; i < p.rows; i += WG) { own = joined(own, parts[p.first_in + i]); }
  }

  of_threads[tid] = own;
  for (var step = WG / 2u; step > 0u; step /= 2u) {
    workgroupBarrier();
    if (tid < step) { of_threads[tid] = joined(of_threads[tid], of_threads[tid + step]); }
  }
  if (tid != 0u) { return; }
  var total = of_threads[0];
  total.first = values[0];
  if (total.is_bad != 0u) { total.squares = vec2<f32>(nan_value(), 0.0); }
  if (p.groups > 1u) { parts[p.first_out + group] = total; } else { results[p.first_out] = total; }
}
