struct Params { count: u32, blocks: u32 }
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> re: array<u32>;
@group(0) @binding(2) var<storage, read_write> im: array<u32>;
@group(0) @binding(3) var<storage, read_write> out: array<vec2<u32>>;

fn run(block: u32, lid: u32) {
  if (block >= p.blocks) { return; }
  for (var k = 0u; k < EACH; k++) {
    let i = block * (WG * EACH) + k * WG + lid;
    if (i < p.count) { out[i] = vec2<u32>(re[i], im[i]); }
  }
}
