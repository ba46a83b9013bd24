// Scatters the gradient of a minimum or maximum to the selected elements.

@group(0) @binding(1) var<storage, read_write> out: array<u32>;
@group(0) @binding(2) var<storage, read_write> g: array<u32>;
@group(0) @binding(3) var<storage, read_write> first: array<u32>;

fn run(block: u32, lid: u32) {
  if (block >= p.blocks) { return; }
  for (var k = 0u; k < EACH; k++) {
    let i = block * (WG * EACH) + k * WG + lid;
    if (i >= p.count) { return; }
    let group = group_of(p.begin + i);
    out[i] = select(0u, g[group], first[group] == place_of(p.begin + i));
  }
}
