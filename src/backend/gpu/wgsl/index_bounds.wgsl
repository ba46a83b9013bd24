// Each workgroup writes the least and the largest of its integers, which have one or two words.
// Integers are compared as keys with an offset of 2^31, and saturate at the limits of int32.
struct Params { count: u32, blocks: u32, words: u32 }
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> x: array<u32>;
@group(0) @binding(2) var<storage, read_write> out: array<u32>;

var<workgroup> lows: array<u32, WG>;
var<workgroup> highs: array<u32, WG>;

fn key_at(i: u32) -> u32 {
  let word = x[i * p.words];
  if (p.words == 2u) {
    let upper = x[2u * i + 1u];
    if (upper != select(0u, 0xFFFFFFFFu, word >= 0x80000000u)) {
      return select(0xFFFFFFFFu, 0u, upper >= 0x80000000u);
    }
  }
  return word ^ 0x80000000u;
}

fn run(block: u32, lid: u32) {
  if (block >= p.blocks) { return; }
  var low = 0xFFFFFFFFu;
  var high = 0u;
  for (var i = block * WG + lid; i < p.count; i += p.blocks * WG) {
    let key = key_at(i);
    low = min(low, key);
    high = max(high, key);
  }

  lows[lid] = low;
  highs[lid] = high;
  for (var s = WG / 2u; s > 0u; s /= 2u) {
    workgroupBarrier();
    if (lid < s) {
      lows[lid] = min(lows[lid], lows[lid + s]);
      highs[lid] = max(highs[lid], highs[lid + s]);
    }
  }
  if (lid == 0u) {
    out[2u * block] = lows[0] ^ 0x80000000u;
    out[2u * block + 1u] = highs[0] ^ 0x80000000u;
  }
}
