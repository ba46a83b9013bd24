// Adds the partial products of a split-K product in a fixed order. A workgroup computes ACROSS
// elements of c, and WG / ACROSS threads share the pieces of each element.
@group(0) @binding(1) var<storage, read_write> products: array<f32>;

const DOWN: u32 = WG / ACROSS;
var<workgroup> shares: array<f32, WG>;

fn run(group: u32, lane: u32) {
  let size = p.m * p.n;
  let at = group * ACROSS + lane % ACROSS;
  var sum = 0.0;
  if (at < size) {
    for (var piece = lane / ACROSS; piece < p.pieces; piece += DOWN) {
      sum += products[piece * size + at];
    }
  }
  shares[lane] = sum;
  workgroupBarrier();
  if (lane >= ACROSS || at >= size) { return; }
  for (var i = 1u; i < DOWN; i++) { sum += shares[lane + i * ACROSS]; }
  store_one(0u, at / p.n, at % p.n, sum);
}
