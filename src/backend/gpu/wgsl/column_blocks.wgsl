// A workgroup has ACROSS adjacent columns of a matrix, and DOWN threads share each column's rows.
// Bit i of `present` says whether operand i exists. PASS is a `ColumnPass`.
struct Params { rows: u32, cols: u32, blocks: u32, present: u32, first: f32, second: f32, }
@group(0) @binding(0) var<uniform> p: Params;

const DOWN: u32 = WG / ACROSS;
var<workgroup> of_threads: array<vec4<f32>, WG>;

fn has(operand: u32) -> bool {
  return ((p.present >> operand) & 1u) != 0u;
}

// Adds the parts of the threads whose numbers are equal modulo `stride`. The pass over a batch has
// the least and greatest values in its last two components.
fn combined(part: vec4<f32>, lid: u32, stride: u32) -> vec4<f32> {
  workgroupBarrier();
  of_threads[lid] = part;
  for (var step = WG / 2u; step >= stride; step /= 2u) {
    workgroupBarrier();
    if (lid < step) {
      let a = of_threads[lid];
      let b = of_threads[lid + step];
      var both = a + b;
      if (PASS == 0u) { both = vec4<f32>(both.x, both.y, min(a.z, b.z), max(a.w, b.w)); }
      of_threads[lid] = both;
    }
  }
  workgroupBarrier();
  return of_threads[lid % stride];
}
