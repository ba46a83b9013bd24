// Block b of the stream of philox_words.wgsl gives words 4b to 4b + 3. The function `put`, which
// follows in the shader, gets the top 24 bits of each word and interprets the three settings.
struct Params {
  count: u32, blocks: u32, seed_low: u32, seed_high: u32, first_low: u32, first_high: u32,
  s0: u32, s1: u32, s2: u32,
}
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> out: array<f32>;

fn run(block: u32, lid: u32) {
  if (block >= p.blocks) { return; }
  let b = block * WG + lid;
  let low = p.first_low + b;
  let high = p.first_high + u32(low < b);
  let words = philox(vec4<u32>(low, high, 0u, 0u), vec2<u32>(p.seed_low, p.seed_high));
  if (4u * b < p.count) { put(4u * b, words.x >> 8u); }
  if (4u * b + 1u < p.count) { put(4u * b + 1u, words.y >> 8u); }
  if (4u * b + 2u < p.count) { put(4u * b + 2u, words.z >> 8u); }
  if (4u * b + 3u < p.count) { put(4u * b + 3u, words.w >> 8u); }
}
