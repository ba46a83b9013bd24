// The first position within each group of an element equal to y (both NaN counts).
@group(0) @binding(1) var<storage, read_write> x: array<u32>;
@group(0) @binding(2) var<storage, read_write> y: array<u32>;
@group(0) @binding(3) var<storage, read_write> first: array<atomic<u32>>;

fn same(a: u32, b: u32) -> bool {
  let m = a & 0x7FFFFFFFu;
  let n = b & 0x7FFFFFFFu;
  if (m > 0x7F800000u) { return n > 0x7F800000u; }
  return a == b || (m | n) == 0u;
}

fn run(block: u32, lid: u32) {
  if (block >= p.blocks) { return; }
  for (var k = 0u; k < EACH; k++) {
    let i = block * (WG * EACH) + k * WG + lid;
    if (i >= p.count) { return; }
    let n = place_of(p.begin + i);
    let group = group_of(p.begin + i);
    if (same(x[i], y[group]) && n < atomicLoad(&first[group])) { atomicMin(&first[group], n); }
  }
}
