// Copies groups of four words, all offsets being multiples of 16 bytes.
struct Params {
  from_first: u32,
  to_first: u32,
  count: u32,
}
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> source: array<vec4<u32>>;
@group(0) @binding(2) var<storage, read_write> target_words: array<vec4<u32>>;

const WG: u32 = 256u;
fn run(group: u32, lane: u32) {
  let at = group * 256u + lane;
  if (at < p.count) {
    target_words[p.to_first + at] = source[p.from_first + at];
  }
}
