// A thread sums one column of one piece of the sorted source rows, target by target.
@group(0) @binding(4) var<storage, read_write> source: array<u32>;

fn run(block: u32, lid: u32) {
  if (block >= p.blocks) { return; }
  let number = (block * WG + lid) / p.cols;
  let col = (block * WG + lid) % p.cols;
  if (number >= p.pieces) { return; }
  let begin = number * p.piece;
  let end = min(begin + p.piece, p.count);
  var row = pairs[begin].x;
  var begun = false;  // by a piece before
  if (begin > 0u) { begun = pairs[begin - 1u].x == row; }
  var sum = acc_empty();
  for (var i = begin; i < end; i++) {
    let pair = pairs[i];
    if (pair.x != row) {
      if (begun) { parts[2u * number * p.cols + col] = sum; } else { put(row, col, sum); }
      begun = false;
      sum = acc_empty();
      row = pair.x;
    }
    sum = acc_add(sum, source[pair.y * p.cols + col], 1.0);
  }
  var goes_on = false;
  if (end < p.count) { goes_on = pairs[end].x == row; }
  if (begun) {
    parts[2u * number * p.cols + col] = sum;
  } else if (goes_on) {
    parts[(2u * number + 1u) * p.cols + col] = sum;
  } else {
    put(row, col, sum);
  }
}
