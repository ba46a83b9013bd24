// What the kernels of hyperplane logits share: element i is row i / classes, class i % classes.
struct Params {
  count: u32,
  blocks: u32,
  classes: u32,
  width: u32,  // of a row of the hyperboloid
  root: f32,   // √κ
  zero: u32,   // 0
}
@group(0) @binding(0) var<uniform> p: Params;
