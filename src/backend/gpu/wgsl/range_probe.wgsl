// Probe k is NaN if an element k, k + probes, … of x is NaN or outside [low, high], and else 0.
struct Params { count: u32, probes: u32, blocks: u32, low: u32, high: u32 }
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> x: array<u32>;
@group(0) @binding(2) var<storage, read_write> out: array<u32>;

fn run(block: u32, lid: u32) {
  let k = block * WG + lid;
  if (block >= p.blocks || k >= p.probes) { return; }
  let low = value_key(p.low);
  let high = value_key(p.high);
  var is_inside = true;
  for (var i = k; i < p.count; i += p.probes) {
    let key = value_key(x[i]);
    is_inside = is_inside && key >= low && key <= high;
  }
  out[k] = select(0x7FC00000u, 0u, is_inside);
}
