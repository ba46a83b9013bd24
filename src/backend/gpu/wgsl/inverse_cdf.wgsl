// Each thread samples one column by binary searches in its row's cumulative sums. Needs bits.wgsl.
struct Params { count: u32, cols: u32, draws: u32, has_names: u32, blocks: u32, top_p: f32 }
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> sums: array<f32>;
@group(0) @binding(2) var<storage, read_write> uniforms: array<f32>;
@group(0) @binding(3) var<storage, read_write> names: array<u32>;
@group(0) @binding(4) var<storage, read_write> out: array<u32>;

// Returns the first index in [first, last] whose sum exceeds the bound, or equals it if allowed.
fn first_beyond(first: u32, last: u32, bound: f32, may_equal: bool) -> u32 {
  var low = first;
  var high = last;
  while (low < high) {
    let middle = low + (high - low) / 2u;
    let value = sums[middle];
    if (value > bound || (may_equal && value == bound)) { high = middle; } else { low = middle + 1u; }
  }
  return low;
}

fn run(block: u32, lid: u32) {
  let i = block * WG + lid;
  if (block >= p.blocks || i >= p.count) { return; }
  let first = i / p.draws * p.cols;
  let total = sums[first + p.cols - 1u];
  if (!is_finite(total) || total <= 0.0) {
    out[i] = 0xFFFFFFFFu;
    return;
  }
  let last = first_beyond(first, first + p.cols - 1u, p.top_p * total, true);
  let drawn = first_beyond(first, last, uniforms[i] * sums[last], false);
  if (p.has_names == 1u) { out[i] = names[drawn]; } else { out[i] = drawn - first; }
}
