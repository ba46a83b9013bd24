// Numbers the distinct target rows of sorted pairs (target row, source row). A workgroup takes
// WG * EACH pairs. Stage 0 counts the first pairs of targets in each such tile. Stage 1 writes the
// pairs (number of the target, source row), and the list of targets, which the last one fills up.
struct Params { stage: u32, count: u32, tiles: u32 }
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> pairs: array<vec2<u32>>;
@group(0) @binding(2) var<storage, read_write> counts: array<u32>;
@group(0) @binding(3) var<storage, read_write> numbered: array<vec2<u32>>;
@group(0) @binding(4) var<storage, read_write> targets: array<u32>;

// A thread's counts: of its own pairs, and its share of those of earlier tiles and of all tiles.
var<workgroup> of_pairs: array<u32, WG>;
var<workgroup> of_tiles: array<vec2<u32>, WG>;

fn begins_target(i: u32) -> bool {
  if (i == 0u) { return true; }
  return pairs[i].x != pairs[i - 1u].x;
}

fn run(tile: u32, tid: u32) {
  if (tile >= p.tiles) { return; }
  let begin = min((tile * WG + tid) * EACH, p.count);
  let end = min(begin + EACH, p.count);
  var own = 0u;
  for (var i = begin; i < end; i++) { own += u32(begins_target(i)); }
  var tiles = vec2<u32>(0u, 0u);
  for (var other = tid; other < p.tiles * p.stage; other += WG) {
    tiles += vec2<u32>(select(0u, counts[other], other < tile), counts[other]);
  }
  of_pairs[tid] = own;
  of_tiles[tid] = tiles;
  workgroupBarrier();

  var before = 0u;
  tiles = vec2<u32>(0u, 0u);
  for (var other = 0u; other < WG; other++) {
    before += select(0u, of_pairs[other], other < tid);
    tiles += of_tiles[other];
  }
  if (p.stage == 0u) {
    if (tid == WG - 1u) { counts[tile] = before + own; }
    return;
  }

  var seen = tiles.x + before;
  for (var i = begin; i < end; i++) {
    if (begins_target(i)) {
      targets[seen] = pairs[i].x;
      seen += 1u;
    }
    numbered[i] = vec2<u32>(seen - 1u, pairs[i].y);
    if (i >= tiles.y) { targets[i] = pairs[p.count - 1u].x; }
  }
}
