// The kernel warp_rounds. A warp holds a row, with ITEMS columns in each lane, and removes the
// row's best element k times.
struct Held {
  u32 key, column;
};

// A stable sort: only neighbours are swapped, so equal keys stay in column order.
DEVICE void sort_held(Held (&held)[ITEMS]) {
#pragma unroll
  for (u32 round = 0; round < ITEMS; ++round) {
#pragma unroll
    for (u32 j = round % 2; j + 1 < ITEMS; j += 2) {
      const Held a = held[j], b = held[j + 1];
      if (b.key < a.key) {
        held[j] = b;
        held[j + 1] = a;
      }
    }
  }
}

DEVICE Held take_best(Held (&held)[ITEMS]) {
  const u32 key = __reduce_min_sync(kAllLanes, held[0].key);
  const u32 column = __reduce_min_sync(kAllLanes, held[0].key == key ? held[0].column : kNone);
  if (held[0].column == column) {
#pragma unroll
    for (u32 j = 0; j + 1 < ITEMS; ++j) held[j] = held[j + 1];
    held[ITEMS - 1] = {kNone, kNone};
  }
  return {key, column};
}

extern "C" __global__ void __launch_bounds__(WG)
    spiraltorch_kernel(const GRID_CONSTANT Arguments arguments) {
  const Selection s(arguments);
  const u32 row = workgroup() * kWarps + warp();
  if (row >= s.rows) return;
  const Bits* x = s.x + static_cast<u64>(row) * s.cols;
  Held held[ITEMS];
#pragma unroll
  for (u32 j = 0; j < ITEMS; ++j) {
    const u32 column = j * 32 + lane();
    const u32 key = s.key_of(ordered_like(__ldg(x + min(column, s.cols - 1))));
    held[j] = {key | (column < s.cols ? 0 : kNone), column};
  }
  sort_held(held);
  Held own{kNone, kNone};
  for (u32 rank = 0; rank < s.k; ++rank) {
    const Held best = take_best(held);
    if (rank == lane()) own = best;
  }
  const u32 column = s.column_to_report(own.key, own.column, lane());
  u32 slot = lane();
  if (!s.is_sorted) {
    slot = 0;
    for (u32 rank = 0; rank < s.k; ++rank) slot += __shfl_sync(kAllLanes, column, rank) < column;
  }
  if (lane() < s.k) s.report(row, slot, column);
}
