// Steps within tiles of TILE pairs: of runs of p.first to p.last pairs, doubling, each from the
// largest stride that stays in the tile. Constants: WG, TILE.
var<workgroup> tile: array<vec2<u32>, TILE>;

fn run(group: u32, lid: u32) {
  if (group >= p.groups) { return; }
  let base = group * TILE;
  for (var i = lid; i < TILE; i += WG) { tile[i] = pairs[base + i]; }
  for (var run = p.first; run <= p.last; run *= 2u) {
    for (var stride = min(run, TILE) / 2u; stride > 0u; stride /= 2u) {
      workgroupBarrier();
      for (var i = lid; i < TILE / 2u; i += WG) {
        let low = lower_of(i, stride);
        let a = tile[low];
        let b = tile[low + stride];
        let rises = ((base + low) & p.mask & run) == 0u;
        if (is_after(a, b) == rises && any(a != b)) {
          tile[low] = b;
          tile[low + stride] = a;
        }
      }
    }
  }
  workgroupBarrier();
  for (var i = lid; i < TILE; i += WG) { pairs[base + i] = tile[i]; }
}
