// Each workgroup copies the key and value of one new token to its place in the cache.
struct Params { rows: u32, qkv_cols: u32, kv_cols: u32, sequences: u32 }
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> qkv: array<u32>;
@group(0) @binding(2) var<storage, read_write> offsets: array<u32>;
@group(0) @binding(3) var<storage, read_write> kv: array<u32>;

fn run(row: u32, lid: u32) {
  if (row >= p.rows) { return; }
  var low = 0u;
  var high = p.sequences;
  while (high - low > 1u) {
    let middle = (low + high) / 2u;
    if (offsets[middle] <= row) { low = middle; } else { high = middle; }
  }
  let to = offsets[2u * (p.sequences + 1u) + low] - (offsets[low + 1u] - row);
  for (var j = lid; j < p.kv_cols; j += WG) {
    kv[to * p.kv_cols + j] = qkv[(row + 1u) * p.qkv_cols - p.kv_cols + j];
  }
}
