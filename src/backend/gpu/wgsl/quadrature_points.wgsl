// A workgroup writes one point of a piece. A coordinate that is equal at both ends keeps its value.
@group(0) @binding(2) var<storage, read_write> path: array<f32>;
@group(0) @binding(3) var<storage, read_write> out: array<f32>;

fn run(block: u32, lid: u32) {
  if (block >= p.blocks) { return; }
  let line = line_of(block * p.step);
  let position = number_at(block * p.step, p.position);
  for (var j = lid; j < p.cols; j += WG) {
    let start = path[line + j];
    out[block * p.cols + j] = start + (path[line + p.rows * p.cols + j] - start) * position;
  }
}
