// The main function of the ball's row-wise kernels, with LANES threads per row. It computes the
// scales and inner products, calls finish_products, and writes the entries. Comes after
// ball_forward.wgsl or ball_backward.wgsl.
const SHARED_ROWS: u32 = select(ROWS, 1u, LANES == 1u);
var<workgroup> finished_rows: array<Finished, SHARED_ROWS>;

fn run(group: u32, tid: u32) {
  if (group >= p.groups) { return; }
  pair_zero = p.zero;
  let local = tid / LANES;
  let row = min(group * ROWS + local, p.rows - 1u);
  let cols = select(0u, p.cols, group * ROWS + local < p.rows);
  to_row(row);
  let sum = sum_rows(tid, cols);
  var done: Finished;
  if (tid < ROWS && group * ROWS + tid < p.rows) {
    to_row(group * ROWS + tid);
    done = finish_products(sum, group * ROWS + tid);
    if (STORES_ROWS && LANES > 1u) { finished_rows[tid] = done; }
  }
  if (!STORES_ROWS) { return; }
  if (LANES > 1u) {
    workgroupBarrier();
    done = finished_rows[local];
    to_row(row);
    scale_row(local);
  }
  for (var j = tid % LANES; j < cols; j = j + LANES) {
    store_column(row, j, result_of(done, column(j)));
  }
}
