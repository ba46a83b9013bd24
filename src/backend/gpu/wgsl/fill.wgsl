struct Params {
  count: u32,
  bits: u32,
}
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> result: array<u32>;

const WG: u32 = 256u;
fn run(group: u32, lane: u32) {
  for (var k = 0u; k < 4u; k++) {
    let at = group * 1024u + k * 256u + lane;
    if (at < p.count) {
      result[at] = p.bits;
    }
  }
}
