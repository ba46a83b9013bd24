// Multiplies a tensor by a number in place. A thread takes EACH elements.
struct Params { count: u32, groups: u32, factor: f32 }
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> values: array<f32>;

fn run(group: u32, tid: u32) {
  if (group >= p.groups) { return; }
  for (var k = 0u; k < EACH; k++) {
    let i = (group * EACH + k) * WG + tid;
    if (i < p.count) { values[i] *= p.factor; }
  }
}
