// Slots of four adjacent elements, for a number of columns that is a multiple of 4.
alias Unit = vec4<f32>;

fn column_of(at: Place, slot: u32) -> u32 { return at.begin + 4u * (slot * TEAM + at.lane); }
fn leading(at: Place) -> f32 { return x[at.first / 4u].x; }

fn inside(at: Place, slot: u32) -> vec4<bool> {
  return vec4<bool>(slot < PER && column_of(at, slot) < at.end);
}

fn load(source: u32, first: u32, at: Place, slot: u32) -> vec4<f32> {
  if (!inside(at, slot).x) { return vec4<f32>(); }
  return unit_of(source, (first + column_of(at, slot)) / 4u);
}

fn store(result: u32, at: Place, slot: u32, v: vec4<f32>) {
  if (inside(at, slot).x) { put_unit(result, (at.first + column_of(at, slot)) / 4u, v); }
}
