// group_of maps element i of the matrix to its reduction group: its column (AXIS 0), its row (1),
// or one group for all (2). A dispatch begins at element `begin`.
struct Params { count: u32, cols: u32, blocks: u32, begin: u32 }
@group(0) @binding(0) var<uniform> p: Params;

fn group_of(i: u32) -> u32 {
  if (AXIS == 2u) { return 0u; }
  return select(i % p.cols, i / p.cols, AXIS == 1u);
}

// Returns the position of element i within its group.
fn place_of(i: u32) -> u32 {
  if (AXIS == 2u) { return i; }
  return select(i / p.cols, i % p.cols, AXIS == 1u);
}
