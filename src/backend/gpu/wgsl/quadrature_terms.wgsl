// A workgroup integrates one piece: each column's attribution and error, and the three slopes. The
// estimate of the error is that of zspace/piece_sums.cpp, before it is divided by the tolerance.
@group(0) @binding(2) var<storage, read_write> path: array<f32>;
@group(0) @binding(3) var<storage, read_write> firsts: array<f32>;
@group(0) @binding(4) var<storage, read_write> middles: array<f32>;
@group(0) @binding(5) var<storage, read_write> lasts: array<f32>;
@group(0) @binding(6) var<storage, read_write> shares: array<f32>;
@group(0) @binding(7) var<storage, read_write> errors: array<f32>;
@group(0) @binding(8) var<storage, read_write> report: array<f32>;

fn error_of(first: f32, middle: f32, last: f32) -> f32 {
  let twice = middle * 2.0;
  let noise = (abs(first) + abs(twice) + abs(last)) * p.rounding;
  let bend = max(abs(first + last - twice) - noise, 0.0);
  return st_div(bend, max(max(bend, abs(last - first)), 1e-30)) * bend;
}

fn run(piece: u32, lid: u32) {
  if (piece >= p.blocks) { return; }
  let line = line_of(piece);
  let outer_weight = number_at(piece, 4u);
  let middle_weight = number_at(piece, 5u);
  var of_firsts = vec2<f32>();
  var of_middles = vec2<f32>();
  var of_lasts = vec2<f32>();
  for (var j = lid; j < p.cols; j += WG) {
    let at = piece * p.cols + j;
    let way = path[line + p.rows * p.cols + j] - path[line + j];
    let first = firsts[at] * way;
    let middle = middles[at] * way;
    let last = lasts[at] * way;
    shares[at] = (first + last) * outer_weight + middle * middle_weight;
    errors[at] = error_of(first, middle, last) * outer_weight;
    of_firsts = sum_add(of_firsts, first);
    of_middles = sum_add(of_middles, middle);
    of_lasts = sum_add(of_lasts, last);
  }

  let first = group_sum(of_firsts, lid);
  let middle = group_sum(of_middles, lid);
  let last = group_sum(of_lasts, lid);
  if (lid == 0u) {
    report[REPORTED * piece] = first;
    report[REPORTED * piece + 1u] = middle;
    report[REPORTED * piece + 2u] = last;
  }
}
