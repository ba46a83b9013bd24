// The results of a piece of a long row.
@group(0) @binding(OUT_AT + 1u) var<storage, read_write> whole: array<Stats>;

fn apply(at: Place, slot: u32, row: Row) {
  let x = load(at, slot);
  store(at, slot, finish(exponentials(x, row.top, slot), x, load_g(at, slot), row));
}

fn run(block: u32, lid: u32) {
  if (block >= p.blocks) { return; }
  let at = place_of(block, lid);
  let stats = whole[at.row];
  let row = row_of(stats.top, vec2<f32>(stats.high, stats.low));
  apply(at, 0u, row);
  apply(at, 1u, row);
  apply(at, 2u, row);
  apply(at, 3u, row);
}
