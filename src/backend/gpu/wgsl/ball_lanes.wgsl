// Splits a row of the ball over LANES threads, with ROWS rows per workgroup. Constants: WG, LANES.
// Needs ball_rows.wgsl.

const ROWS: u32 = WG / LANES;
// The size of the exchange buffer, which is unused if each thread has a row of its own.
const EXCHANGING: u32 = select(WG, 1u, LANES == 1u);
var<workgroup> tops: array<u32, EXCHANGING * TOPS>;
var<workgroup> sums: array<Pair, EXCHANGING * SUMS>;

// Sets this thread's scales to those of the workgroup's row `local`. With one thread per row they
// are already set.
fn scale_row(local: u32) {
  if (LANES == 1u) { return; }
  var top: Tops;
  for (var lane = 0u; lane < LANES; lane = lane + 1u) {
    let first = (local * LANES + lane) * TOPS;
    for (var k = 0u; k < TOPS; k = k + 1u) { top[k] = max(top[k], tops[first + k]); }
  }
  set_scales(top);
}

// Sums the inner products of each row. Every thread must call it with row tid / LANES as its
// current row, of which it reads the first `cols` columns. Thread i < ROWS gets the sums and the
// scales of row i.
fn sum_rows(tid: u32, cols: u32) -> Sums {
  var top = first_tops();
  for (var j = tid % LANES; j < cols; j = j + LANES) { top = tops_with(top, column(j)); }
  if (LANES == 1u) {
    set_scales(top);
  } else {
    for (var k = 0u; k < TOPS; k = k + 1u) { tops[tid * TOPS + k] = top[k]; }
    workgroupBarrier();
    scale_row(tid / LANES);
  }
  var sum: Sums;
  for (var j = tid % LANES; j < cols; j = j + LANES) { sum = sums_with(sum, column(j)); }
  for (var k = 0u; k < SUMS; k = k + 1u) { sum[k] = p_settled(sum[k]); }
  if (LANES == 1u) { return sum; }
  for (var k = 0u; k < SUMS; k = k + 1u) { sums[tid * SUMS + k] = sum[k]; }
  workgroupBarrier();
  var total: Sums;
  if (tid < ROWS) {
    scale_row(tid);
    for (var lane = 0u; lane < LANES; lane = lane + 1u) {
      let first = (tid * LANES + lane) * SUMS;
      for (var k = 0u; k < SUMS; k = k + 1u) { total[k] = p_add(total[k], sums[first + k]); }
    }
  }
  return total;
}
