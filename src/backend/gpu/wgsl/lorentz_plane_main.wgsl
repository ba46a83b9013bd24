// Row by row, LANES threads a row. Comes after lorentz_plane_value or lorentz_plane_pull.
fn run(group: u32, tid: u32) {
  if (group >= p.groups) { return; }
  pair_zero = p.zero;
  let local = tid / LANES;
  let row = group * ROWS + local;
  let valid = row < p.rows;
  to_row(row);
  find_tops(tid, valid);
  workgroupBarrier();
  if (valid) { scale_row(local); }
  sum_products(tid, valid);
  workgroupBarrier();
  if (tid < ROWS && group * ROWS + tid < p.rows) {
    to_row(group * ROWS + tid);
    scale_row(tid);
    finish(tid, group * ROWS + tid);
  }
  if (!STORES_ROWS) { return; }
  workgroupBarrier();
  if (!valid) { return; }
  to_row(row);
  scale_row(local);
  for (var j = tid % LANES; j < p.cols; j = j + LANES) { store_entry(local, row, j); }
}
